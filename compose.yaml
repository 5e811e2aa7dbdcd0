# Three nodes on this host's network, on 127.0.0.2-4 with the same ports. For three machines: one service on each, with
# that machine's addresses in its lgraph.json.
x-node: &node
  image: graft
  pull_policy: never
  network_mode: host
  environment: [GRAFT_PASSWORD]  # of admin, at the first start
  restart: unless-stopped
  stop_grace_period: 120s

services:
  node1:
    <<: *node
    build: .  # for all three: several builds of one tag collide
    volumes:
      - ./packaging/compose/node1.json:/usr/local/etc/lgraph.json:ro
      - data1:/var/lib/lgraph/data
      - log1:/var/log/lgraph_log
  node2:
    <<: *node
    volumes:
      - ./packaging/compose/node2.json:/usr/local/etc/lgraph.json:ro
      - data2:/var/lib/lgraph/data
      - log2:/var/log/lgraph_log
  node3:
    <<: *node
    volumes:
      - ./packaging/compose/node3.json:/usr/local/etc/lgraph.json:ro
      - data3:/var/lib/lgraph/data
      - log3:/var/log/lgraph_log

volumes: {data1: {}, data2: {}, data3: {}, log1: {}, log2: {}, log3: {}}
