/** The etcd client: failing members, TLS, users and rejected requests. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemRuntime } from "@khonsu/core";
import { afterEach, describe, expect, test } from "vitest";
import { makeCa, signedBy } from "../../transport-connect/test/helpers/certificates.ts";
import { EtcdClient, type EtcdClientOptions, EtcdLogs, type Txn } from "../src/index.ts";
import { EtcdProcesses, hasEtcd } from "./etcd/etcd-processes.ts";
import { command, largeCommand, Recorder } from "./etcd/recorder.ts";

const key = new TextEncoder().encode("any");
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const put = (value: string): Txn => ({
  success: [{ request: { case: "requestPut", value: { key, value: Buffer.from(value) } } }],
});

test.each(["", "10.0.0.1:2379/path", "ftp://a:1", "a b:1"])("%j is not a valid endpoint", (endpoint) => {
  const code = "KHONSU_INVALID_OPTION";
  expect(() => new EtcdClient({ endpoints: [endpoint] })).toThrow(expect.objectContaining({ code }));
});

describe.runIf(hasEtcd)("the etcd client", () => {
  const ends: (() => void | Promise<void>)[] = [];
  afterEach(async () => {
    for (const end of ends.splice(0).reverse()) await end();
  });

  async function start(...options: Parameters<typeof EtcdProcesses.start>): Promise<EtcdProcesses> {
    const etcd = await EtcdProcesses.start(...options);
    ends.push(() => etcd.stop());
    return etcd;
  }
  function connect(options: EtcdClientOptions): EtcdClient {
    const client = new EtcdClient(options);
    ends.push(() => client.close());
    return client;
  }

  test("fails over when a member is killed, and reports when no member responds", async () => {
    const etcd = await (await start(3)).ready();
    const client = connect({ endpoints: etcd.endpoints });
    await client.txn(put("one"));
    await etcd.kill(0);
    await expect
      .poll(() => client.txn(put("two")).catch((error: unknown) => error))
      .toMatchObject({ succeeded: true });
    await Promise.all([etcd.kill(1), etcd.kill(2)]);
    const refused = client.txn(put("three"));
    await expect(refused).rejects.toMatchObject({ code: "KHONSU_ETCD_UNREACHABLE", retryable: true });
  });

  test("does not mix two etcd clusters (ET-10)", async () => {
    const [one, other] = [await (await start(1)).ready(), await (await start(1)).ready()];
    const client = connect({ endpoints: [...one.endpoints, ...other.endpoints] });
    await client.txn(put("one"));
    await one.kill(0);
    await expect(client.txn(put("two"))).rejects.toMatchObject({ code: "KHONSU_ETCD_UNREACHABLE" });
    await expect(client.range({ key })).rejects.toMatchObject({ code: "KHONSU_ETCD_MISMATCH" });
  });

  test("uses TLS with a client certificate", async () => {
    const ca = await makeCa("etcd's authority");
    const [server, own] = [await signedBy(ca, "etcd"), await signedBy(ca, "khonsu")];
    const folder = mkdtempSync(join(tmpdir(), "etcd-tls-"));
    ends.push(() => rmSync(folder, { recursive: true }));
    const file = (name: string, text: string): string => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const etcd = await start(1, {
      "cert-file": file("cert.pem", server.certificate),
      "key-file": file("key.pem", server.key),
      "trusted-ca-file": file("ca.pem", ca.certificate),
      "client-cert-auth": "true",
    });
    const tls = { ca: ca.certificate, certificate: own.certificate, key: own.key };
    await etcd.ready(tls);
    const client = connect({ endpoints: etcd.endpoints, tls });
    expect(await client.txn(put("secret"))).toMatchObject({ succeeded: true });
    const stranger = connect({ endpoints: etcd.endpoints, tls: { ca: ca.certificate } });
    await expect(stranger.range({ key })).rejects.toMatchObject({ code: "KHONSU_ETCD_UNREACHABLE" });
  });

  test("authenticates with a password, and requests a new token when etcd has dropped the old one", async () => {
    const etcd = await (await start(1)).ready();
    for (const name of ["root", "khonsu"]) {
      await etcd.call("/v3/auth/user/add", { name, password: `of ${name}` });
      await etcd.call("/v3/auth/role/add", { name });
      await etcd.call("/v3/auth/user/grant", { user: name, role: name });
    }
    const perm = { permType: "READWRITE", key: base64("khonsu/"), range_end: base64("khonsu0") };
    await etcd.call("/v3/auth/role/grant", { name: "khonsu", perm });
    await etcd.call("/v3/auth/enable", {});

    const { endpoints } = etcd;
    const client = connect({ endpoints, user: "khonsu", password: "of khonsu" });
    const logs = new EtcdLogs({ etcd: client, runtime: systemRuntime });
    ends.push(() => logs.close());
    const self = { node: 1, incarnation: 1 };
    const start_ = { kind: "found", voters: [self] } as const;
    const log = await logs.open(0, new Recorder(), { self, start: start_, cluster: "c" });
    expect(await log.propose(command("one"))).toBe(1);

    const denied = { code: "KHONSU_ETCD_ACCESS_DENIED", retryable: false };
    await expect(client.txn(put("outside"))).rejects.toMatchObject(denied);
    const wrong = connect({ endpoints, user: "khonsu", password: "of root" });
    await expect(wrong.range({ key })).rejects.toMatchObject(denied);
    await expect(connect({ endpoints }).range({ key })).rejects.toMatchObject(denied);

    await etcd.kill(0);
    etcd.startMember(0);
    expect(await log.propose(command("two"))).toBe(2);
  });

  test("a full etcd is reported, and the log resumes once space is freed", async () => {
    const etcd = await (await start(1, { "quota-backend-bytes": String(24 * 2 ** 20) })).ready();
    const client = connect({ endpoints: etcd.endpoints });
    const limits = { proposeMs: 1000 };
    const logs = new EtcdLogs({ etcd: client, runtime: systemRuntime, limits, historyMs: 0 });
    ends.push(() => logs.close());
    const self = { node: 1, incarnation: 1 };
    const application = new Recorder();
    const start_ = { kind: "found", voters: [self] } as const;
    const log = await logs.open(0, application, { self, start: start_, cluster: "c" });
    let written = 0;
    const fill = async (): Promise<unknown> => {
      for (; written < 100; written++) await log.propose(largeCommand(`filling ${written}`, 1_000_000));
      return undefined;
    };
    const full = await fill().catch((error: unknown) => error);
    expect(full).toMatchObject({ code: "KHONSU_OUTCOME_UNKNOWN", cause: { code: "KHONSU_ETCD_NO_SPACE" } });

    const { header } = await client.range({ key });
    // etcd notices its size late, so a fast writer gets far beyond the quota. Only the last entries stay.
    const firstKept = String(written - 10).padStart(16, "0");
    const [from, to] = ["khonsu/c/log/0/", `khonsu/c/log/0/${firstKept}`].map(base64);
    await etcd.call("/v3/kv/deleterange", { key: from, range_end: to });
    await client.compact(header!.revision + 1n);
    await etcd.call("/v3/maintenance/defragment", {});
    const { alarms } = await etcd.call("/v3/maintenance/alarm", { action: "GET" });
    for (const alarm of alarms as object[])
      await etcd.call("/v3/maintenance/alarm", { ...alarm, action: "DEACTIVATE" });
    await expect
      .poll(() =>
        log.propose(command("after")).then(
          () => true,
          () => false,
        ),
      )
      .toBe(true);
  });
});
