version: v2
# `clean` would delete all of src, so the `generate` script removes the previous output instead.
clean: false
plugins:
  - local: [node, ../../tools/codec-generator/src/main.ts]
    out: src
    # The codec of a message depends on how other files use it.
    strategy: all
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/backup
      - ../../proto/khonsu/directory
      - ../../proto/khonsu/shard
