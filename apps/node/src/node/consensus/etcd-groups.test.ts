/** Tests what a node reports about a group in etcd. The test plays the group's log, so etcd is not called. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EtcdLogs } from "@khonsu/consensus-etcd";
import { expect, onTestFinished, test, vi } from "vitest";
import { resolveConfig } from "../config/load.ts";
import { createLogger } from "../logger.ts";
import { EtcdGroups } from "./etcd-groups.ts";

test("a group is recovering while it replays its log or fetches a checkpoint", async () => {
  const data = mkdtempSync(join(tmpdir(), "khonsu-etcd-groups-"));
  const groups = new EtcdGroups({
    config: resolveConfig({
      ...{ node: 1, cluster: "reported", data, bootstrap: [{ node: 1, address: "127.0.0.1:0" }] },
      consensus: { kind: "etcd", endpoints: ["127.0.0.1:0"] },
    }),
    log: createLogger("silent", {}),
    onFenced: () => {},
  });
  const get = vi.spyOn(EtcdLogs.prototype, "get");
  onTestFinished(async () => {
    get.mockRestore();
    await groups.close();
    rmSync(data, { recursive: true });
  });
  await groups.start();
  const reportWith = (isReplaying: boolean, fetching?: object) => {
    get.mockReturnValue({ status: () => ({ isReplaying }), report: () => ({ fetching }) } as never);
    return groups.report(0);
  };
  const fetching = { received: 1, size: 2 };
  expect(reportWith(false)).toMatchObject({ recovering: false, fetching: null });
  expect(reportWith(true)).toMatchObject({ recovering: true, fetching: null });
  expect(reportWith(false, fetching)).toMatchObject({ recovering: true, fetching });
});
