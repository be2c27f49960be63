/** A second copy of the packages and of apache-arrow, as the command and an app have of each other. */
import type * as app from "@khonsu/app";
import type * as cluster from "@khonsu/cluster";
import type * as core from "@khonsu/core";
import type * as files from "@khonsu/files";
import type * as flight from "@khonsu/flight";
import { secondCopy } from "@khonsu/properties/second-copy";
import type * as threads from "@khonsu/threads";
import type * as transport from "@khonsu/transport-connect";
import type * as arrow from "apache-arrow";

interface Modules {
  readonly app: typeof app;
  readonly arrow: typeof arrow;
  readonly cluster: typeof cluster;
  readonly core: typeof core;
  readonly files: typeof files;
  readonly flight: typeof flight;
  readonly threads: typeof threads;
  readonly transport: typeof transport;
}

/** Each call makes a new copy, so that no test depends on what an earlier file has introduced (AV-27). */
export function otherCopy(): Modules {
  const modules = {
    app: "@khonsu/app",
    arrow: "apache-arrow",
    cluster: "@khonsu/cluster",
    core: "@khonsu/core",
    files: "@khonsu/files",
    flight: "@khonsu/flight",
    threads: "@khonsu/threads",
    transport: "@khonsu/transport-connect",
  };
  return secondCopy<Modules>(modules, import.meta.dirname);
}
