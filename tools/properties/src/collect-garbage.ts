/** A full garbage collection, for tests of what stays in memory. Files that import this module run first. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

setFlagsFromString("--expose-gc");
export const collectGarbage = runInNewContext("gc") as () => void;
// V8 ignores code that was cached under other flags, so later files would compile all of their modules.
setFlagsFromString("--no-expose-gc");
