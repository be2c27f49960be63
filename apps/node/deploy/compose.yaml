# Three Khonsu nodes on one machine, which find each other by name. See docs/deploying-nodes.md.
x-node: &node
  build: .
  image: khonsu
  restart: unless-stopped
  # Longer than a node takes to hand over leadership and finish its work (timing.shutdownMs).
  stop_grace_period: 30s
  networks: [khonsu]
  configs: [{ source: tokens, target: /etc/khonsu/tokens.json }]

# The secret with which nodes authenticate each other, and the token of the commands in a container. Both come
# from the .env file beside this one.
x-secret: &secret
  KHONSU_TOKEN: ${KHONSU_TOKEN:?put KHONSU_TOKEN=… into the file .env, as docs/deploying-nodes.md says}
  KHONSU_SECRET: ${KHONSU_SECRET:?put KHONSU_SECRET=… into the file .env, as docs/deploying-nodes.md says}

services:
  node-1:
    <<: *node
    environment: { <<: *secret, KHONSU_NODE: "1", KHONSU_ZONE: a }
    # The node does not encrypt its traffic, so the port is open only to this machine.
    ports: ["127.0.0.1:50052:50052"]
    volumes: ["./khonsu.yaml:/etc/khonsu/khonsu.yaml:ro", "data-1:/var/lib/khonsu"]
  node-2:
    <<: *node
    environment: { <<: *secret, KHONSU_NODE: "2", KHONSU_ZONE: b }
    ports: ["127.0.0.1:50053:50052"]
    volumes: ["./khonsu.yaml:/etc/khonsu/khonsu.yaml:ro", "data-2:/var/lib/khonsu"]
  node-3:
    <<: *node
    environment: { <<: *secret, KHONSU_NODE: "3", KHONSU_ZONE: c }
    ports: ["127.0.0.1:50054:50052"]
    volumes: ["./khonsu.yaml:/etc/khonsu/khonsu.yaml:ro", "data-3:/var/lib/khonsu"]

configs:
  tokens:
    content: '{ "tokens": [{ "name": "owner", "token": "${KHONSU_TOKEN}" }] }'

networks:
  khonsu: {}

volumes:
  data-1: {}
  data-2: {}
  data-3: {}
