/** Runs the shell commands of the README and the manual as a user would. */
import { spawnSync } from "node:child_process";
import { test } from "vitest";
import { hasEtcd } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { Terminal } from "./terminal.ts";
import { WALKS } from "./walks.ts";

const hasEtcdctl = spawnSync("etcdctl", ["version"]).status === 0;

for (const [name, steps] of Object.entries(WALKS)) {
  test.runIf(name !== "etcd" || (hasEtcd && hasEtcdctl))(`the commands for ${name} work`, async () => {
    await using terminal = Terminal.withCheckout();
    for (const step of steps) await step(terminal);
  });
}
