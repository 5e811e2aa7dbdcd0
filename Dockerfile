# docs/start/install.md tells how to use the image. tests/packaging runs the steps after the compilation.
FROM rust:1.100-bookworm AS build
COPY --from=node:26-bookworm-slim /usr/local/ /usr/local/
WORKDIR /graft
# The packages come before the sources, so that a changed source does not install them again.
COPY scripts/setup scripts/apt-install scripts/toolchain scripts/conda-install scripts/packages.txt scripts/
RUN scripts/setup
COPY . .
# The number of compilers that run at once. The default depends on cores and memory.
ARG JOBS
# A mount of all /root/.cache would hide the GCC, CMake and Python that scripts/setup has put there.
RUN --mount=type=cache,target=/root/.cache/ccache --mount=type=cache,target=/root/.cache/graft/cargo \
    --mount=type=cache,target=/root/.npm --mount=type=cache,target=/usr/local/cargo/registry make programs
RUN make -o programs install DESTDIR=/stage \
 && install -D -t /stage/usr/local/sbin packaging/docker/graft-* \
 && for name in cli backup import export; do ln -s graft-client /stage/usr/local/sbin/lgraph_$name; done \
 && libraries=$(packaging/dependencies /stage/usr/local/bin/*) \
 && echo "$libraries, $(grep -v '^#' packaging/docker/packages.txt | paste -sd,)" >/stage/dependencies

FROM debian:bookworm-slim
COPY --from=build /stage/dependencies /tmp/dependencies
RUN apt-get update -qq \
 && DEBIAN_FRONTEND=noninteractive apt-get satisfy -y -qq --no-install-recommends "$(cat /tmp/dependencies)" \
 && apt-get clean && rm -rf /var/lib/apt/lists/* /tmp/dependencies \
 && useradd --uid 7687 --user-group --home-dir /var/lib/lgraph --shell /usr/sbin/nologin graft \
 && install -d -o graft -g graft /var/lib/lgraph /var/lib/lgraph/data /var/log/lgraph_log
COPY --from=build /stage/usr/local/ /usr/local/
# The server drops root by itself, since `docker exec` bypasses the entry point.
ENV GRAFT_RUN_AS=graft
VOLUME ["/var/lib/lgraph/data", "/var/log/lgraph_log"]
EXPOSE 7070 7687 7688
# The exit code 2 means that the cluster refuses writes, which a restart of this container would not mend.
HEALTHCHECK --interval=10s --timeout=10s --start-period=5m \
  CMD graft-running-server -d status || test $? = 2
ENTRYPOINT ["tini", "--", "graft-entrypoint"]
CMD ["lgraph_server", "-c", "/usr/local/etc/lgraph.json", "-d", "run"]
