/** Runs the shell commands of the README and the manual as a user would. */
import { test } from "vitest";
import { hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { Terminal } from "./terminal.ts";
import { WALKS } from "./walks.ts";

for (const [name, steps] of Object.entries(WALKS)) {
  test.runIf(name !== "etcd" || hasEtcd)(`the commands for ${name} work`, async () => {
    await using terminal = new Terminal();
    for (const step of steps) await step(terminal);
  });
}
