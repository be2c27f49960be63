version: v2
clean: true
plugins:
  - local: protoc-gen-es
    out: src/gen
    opt:
      - target=ts
      - import_extension=ts
      - erasable_syntax=true
inputs:
  - directory: ../../proto
    paths:
      - ../../proto/khonsu/backup
