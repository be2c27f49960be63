# Add the node's directory with --data.
node: 1
cluster: single
plugin: src/plugin.ts
bootstrap:
  - { node: 1, address: "127.0.0.1:50052" }
