/**
 * Runs the model's programs on the installed command. Their transactions are calls of an app. Snapshots,
 * watches and races come from a client. Reloads and restarts alternate.
 */
import { isAppError } from "@khonsu/app/client";
import { connectCluster } from "@khonsu/transport-connect";
import { test } from "vitest";
import { KEYS, type KeyKind } from "../program.ts";
import { runProgram } from "../run-program.ts";
import { ABORTED } from "../sqlite-model.ts";
import type { Subject } from "../subjects.ts";
import { InstalledNode } from "./installed-node.ts";
import type { makeApp } from "./programs-app.ts";

async function installedApp(): Promise<Subject> {
  const node = await InstalledNode.start<ReturnType<typeof makeApp>>("programs-app.ts");
  const connect = () => connectCluster({ addresses: [node.address] });
  let restarts = 0;
  const subject: Subject & { store: Awaited<ReturnType<typeof connect>> } = {
    store: await connect(),
    settle: (promise) => promise,
    call: (columns, expected, isAborted) =>
      node.api.run({ columns, expected, isAborted }).catch(async (error) => {
        throw isAppError(error, ABORTED) ? ABORTED : await node.causeOf(error);
      }),
    async restart() {
      if (restarts++ % 2 === 0) return node.reload();
      await subject.store.close();
      await node.restart();
      subject.store = await connect();
    },
    close: () => subject.store.close(),
  };
  return subject;
}

const FIRST_SEED = Number(process.env.KHONSU_SEED ?? 1);

const PROGRAMS = [
  ...(Object.keys(KEYS) as KeyKind[]).map((keyKind) => [keyKind, false] as const),
  ["composite", true] as const,
];

test.for(PROGRAMS)("an app agrees with SQLite, %s keys, partitions: %s", async ([keyKind, isPartitioned]) => {
  const subject = await installedApp();
  const seed = FIRST_SEED + Object.keys(KEYS).indexOf(keyKind);
  // A change of the schema has one reload and one restart.
  const size = { length: 30, schemaChanges: 1, isPartitioned };
  await runProgram(subject, seed, { ...size, keyKind, hasEveryType: seed % 3 === 0 }).finally(subject.close);
});
