packages:
  # The root is listed so that changesets gives it the version of the packages. Its scripts therefore restrict
  # turbo to `@khonsu/*`, or `build` and `generate` would call themselves.
  - .
  - packages/*
  - apps/*
  - tools/*
  - examples/*
# One command does all the setup: a script first installs missing dependencies.
verifyDepsBeforeRun: install
# Scripts run on the Node of the dependency `node`, whatever the machine has; engines are checked against that.
nodeVersion: 26.15.1
allowBuilds:
  node: true
  # The binary is a package; the script would only download it if that package is missing.
  "@bufbuild/buf": false
  # These ship binaries for the usual platforms as packages; their scripts would only compile for others.
  classic-level: false
  esbuild: false
  lmdb: false
  msgpackr-extract: false
  # Its script only prints a warning.
  protobufjs: false
# The root names its own packages for an installation from the git URL, where `dist` has been built. In a checkout
# there is no `dist`, and "-" leaves these dependencies out.
overrides:
  "khonsu>@khonsu/2pc": "-"
  "khonsu>@khonsu/app": "-"
  "khonsu>@khonsu/cluster": "-"
  "khonsu>@khonsu/consensus-etcd": "-"
  "khonsu>@khonsu/core": "-"
  "khonsu>@khonsu/files": "-"
  "khonsu>@khonsu/flight": "-"
  "khonsu>@khonsu/hash-ring": "-"
  "khonsu>@khonsu/node": "-"
  "khonsu>@khonsu/paxos": "-"
  "khonsu>@khonsu/react": "-"
  "khonsu>@khonsu/sql": "-"
  "khonsu>@khonsu/storage-level": "-"
  "khonsu>@khonsu/testkit": "-"
  "khonsu>@khonsu/threads": "-"
  "khonsu>@khonsu/transport-connect": "-"
