# Only the tests use this code: they compare the handwritten codecs with it.
version: v2
clean: true
plugins:
  - local: protoc-gen-es
    out: test/gen
    opt:
      - target=ts
      - import_extension=ts
      - erasable_syntax=true
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/directory
      - ../../proto/khonsu/shard
