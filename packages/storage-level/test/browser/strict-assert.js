/** Stands for `node:assert/strict` in the bundle of the page. */
import assert from "assert";

export default assert.strict;
