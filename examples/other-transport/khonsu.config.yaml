# The settings that the three nodes share. Each adds its number and its directory with --node and --data.
cluster: tcp
plugin: src/plugin.ts
bootstrap:
  - { node: 1, address: "127.0.0.1:50052" }
  - { node: 2, address: "127.0.0.1:50053" }
  - { node: 3, address: "127.0.0.1:50054" }
