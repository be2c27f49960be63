version: v2
# `clean` would delete all of src, so the `generate` script removes the previous output instead.
clean: false
plugins:
  - local: [node, ../../tools/codec-generator/src/main.ts]
    out: src
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/paxos
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/client/v1/client.proto
    types:
      - khonsu.client.v1.SessionRequest
      - khonsu.client.v1.SessionResponse
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/peer
    types:
      - khonsu.peer.v1.Frames
      - khonsu.peer.v1.ShardQuestion
