# yaml-language-server: $schema=./khonsu.config.schema.json
#
# The first of three nodes on one machine. The other two differ in `node`, `data` and `zone`; `bootstrap` is the same on all of them.
node: 1
cluster: example
data: ./data/node-1
zone: a # a failure domain, such as a rack; replicas are placed in different zones

bootstrap:
  - { node: 1, address: "127.0.0.1:50052" }
  - { node: 2, address: "127.0.0.1:50053" }
  - { node: 3, address: "127.0.0.1:50054" }

listen: # default: 127.0.0.1, and port 50051 + node
  host: 127.0.0.1

placement: # the delimiter is fixed when the cluster is bootstrapped
  replicas: 3
  delimiter: "/"

log:
  level: info
