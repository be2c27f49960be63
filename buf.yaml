version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
  ignore:
    # These files follow the standards of gRPC, etcd and Arrow, and cannot be changed.
    - proto/grpc
    - proto/etcdserverpb
    - proto/arrow
    # Its names appear in many other files, and are kept short.
    - proto/khonsu/codec.proto
breaking:
  use:
    - FILE
