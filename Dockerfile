# docs/install.md tells how to use the image. tests/packaging runs the steps after the compilation.
FROM rust:1-bookworm AS build
COPY --from=node:20-bookworm-slim /usr/local/ /usr/local/
COPY . /graft
WORKDIR /graft
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends make git python3 && make programs
RUN make -o programs install DESTDIR=/stage && packaging/dependencies /stage/usr/local/bin/* >/stage/dependencies

FROM debian:bookworm-slim
COPY --from=build /stage/dependencies /tmp/dependencies
# With curl, the Helm chart asks Kubernetes for the number of replicas.
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get satisfy -y -qq --no-install-recommends "$(cat /tmp/dependencies)" curl tini \
 && apt-get clean && rm -rf /var/lib/apt/lists/* /tmp/dependencies \
 && useradd --uid 7687 --user-group --home-dir /var/lib/lgraph --shell /usr/sbin/nologin graft \
 && install -d -o graft -g graft /var/lib/lgraph /var/lib/lgraph/data /var/log/lgraph_log
COPY --from=build /stage/usr/local/ /usr/local/
# The server drops root by itself, since `docker exec` bypasses the entry point.
ENV GRAFT_RUN_AS=graft
VOLUME ["/var/lib/lgraph/data", "/var/log/lgraph_log"]
EXPOSE 7070 7687 7688
HEALTHCHECK --interval=10s --timeout=10s --start-period=5m \
  CMD lgraph_server -c /usr/local/etc/lgraph.json -d status || exit 1
ENTRYPOINT ["tini", "--"]
CMD ["lgraph_server", "-c", "/usr/local/etc/lgraph.json", "-d", "run"]
