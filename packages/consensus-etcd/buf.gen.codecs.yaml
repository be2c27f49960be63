version: v2
# `clean` would delete all of src, so the `generate` script removes the previous output instead.
clean: false
plugins:
  - local: [node, ../../tools/codec-generator/src/main.ts]
    out: src
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/etcd
