version: v2
clean: true
plugins:
  - local: [node, ../../tools/codec-generator/src/main.ts]
    out: src/gen
    # The codec of a message depends on how other files use it.
    strategy: all
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/backup
      - ../../proto/khonsu/directory
      - ../../proto/khonsu/shard
