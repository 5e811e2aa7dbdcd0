# Builds what a release consists of, and keeps it with the run. It publishes nothing.
name: Release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  packages:
    strategy:
      matrix:
        machine: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.machine }}
    container:
      image: rust:1.100-bookworm  # only a build on Debian 12 runs on glibc 2.34
      options: --privileged  # the tests make namespaces
    env:
      GRAFT_NO_SKIPS: 1
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Check that the tag is the version
        run: grep -F "project(graft VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - name: Take the newest libraries, whose sources are still to be had
        run: |
          sed -i 's/^Types: deb$/Types: deb deb-src/' /etc/apt/sources.list.d/debian.sources
          apt-get update -qq && apt-get upgrade -y -qq
      - run: make setup dist deb && cp build/graft_*.deb build/dist
      - run: echo "$PWD/build/toolchain" >>"$GITHUB_PATH"
      - run: GRAFT_DIST=build/dist .venv/bin/python -m pytest -q --timeout 1800 tests/packaging/test_dist.py
      - name: Collect the libraries' sources, which the LGPL wants beside the archive and the wheel
        working-directory: build
        run: |
          mkdir library-sources
          tar -xzOf dist/graft-*.tar.gz --wildcards '*/THIRD-PARTY-NOTICES' |
            sed -n 's/.*(apt-get source \(.*\))$/\1/p' | sort -u |
            (cd library-sources && xargs apt-get source -qq --download-only --only-source)
          tar -cf dist/graft-library-sources.tar library-sources
      - run: cd build/dist && sha256sum graft* >SHA256SUMS
      - uses: actions/upload-artifact@v6
        with:
          name: packages-${{ runner.arch }}
          path: build/dist

  image:
    strategy:
      matrix:
        machine: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.machine }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - run: |
          image=graft:${GITHUB_REF_NAME#v}
          docker build -t "$image" .
          docker run --rm "$image" lgraph_server --version
          docker save -o graft-image.tar "$image"
      - uses: actions/upload-artifact@v6
        with:
          name: image-${{ runner.arch }}
          path: graft-image.tar
