# The settings that the three nodes of compose.yaml share. Each container sets `node` and `zone` in its environment.
cluster: compose
data: /var/lib/khonsu
tokens: tokens.json
bootstrap:
  - { node: 1, address: "node-1:50052" }
  - { node: 2, address: "node-2:50052" }
  - { node: 3, address: "node-3:50052" }
placement:
  replicas: 3
