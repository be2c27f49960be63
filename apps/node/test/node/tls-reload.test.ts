/** Tests that renewed certificates are used, and which problems with certificates are logged. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { PeerNetwork, startServer, type TlsIdentity } from "@khonsu/transport-connect/internal";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { makeCa, signedBy } from "../../../../packages/transport-connect/test/helpers/certificates.ts";
import { readIdentity } from "../../src/node/config/parts.ts";
import { TlsReloader } from "../../src/node/security/tls-reloader.ts";
import { startNode } from "../../src/server/start-node.ts";

const folder = mkdtempSync(join(tmpdir(), "khonsu-renewal-"));
const files = { certificate: join(folder, "node.pem"), key: join(folder, "node-key.pem") };
afterAll(() => rmSync(folder, { recursive: true }));

const DAY_MS = 86_400_000;

test("renewed files are used once certificate and key match, and one that expires soon causes a warning", async () => {
  const authority = await makeCa("nodes");
  const [former, renewed] = [await signedBy(authority), await signedBy(authority)];
  writeFileSync(files.certificate, former.certificate);
  writeFileSync(files.key, former.key);
  const lines: string[] = [];
  const used: TlsIdentity[] = [];
  let now = Date.now();
  const renewal = new TlsReloader({
    files,
    identity: (await readIdentity(files))!,
    log: {
      error: () => lines.push("error"),
      info: () => lines.push("info"),
      warn: ({ file }: { file: string }) => lines.push(`warn ${file}`),
    } as unknown as ConstructorParameters<typeof TlsReloader>[0]["log"],
    onRenewed: (identity) => used.push(identity),
    now: () => now,
  });
  await renewal.check();
  expect(lines).toEqual([]);

  now = Date.parse(new X509Certificate(former.certificate).validTo) - 13 * DAY_MS;
  await renewal.check();
  await renewal.check();
  expect(lines.splice(0)).toEqual([`warn ${files.certificate}`]);

  writeFileSync(files.certificate, renewed.certificate);
  await renewal.check();
  expect(lines).toEqual([]);
  for (let i = 0; i < 3; i++) await renewal.check();
  expect(lines.splice(0)).toEqual(["error"]);
  expect(used).toEqual([]);

  now = Date.now();
  writeFileSync(files.key, renewed.key);
  for (let i = 0; i < 2; i++) await renewal.check();
  expect(lines).toEqual(["info"]);
  expect(used).toEqual([{ certificate: renewed.certificate, key: renewed.key }]);
});

test("a CA file that is empty or damaged is refused by its name", async () => {
  const { certificate, key, peerCa } = await signedBy(await makeCa("nodes"));
  const withCa = { ...files, peerCa: join(folder, "ca.pem") };
  writeFileSync(files.certificate, certificate);
  writeFileSync(files.key, key);
  const lacksLine = peerCa!.split("\n").toSpliced(3, 1).join("\n");
  for (const text of [
    "",
    peerCa!.slice(0, 300),
    peerCa! + peerCa!.slice(0, 300),
    peerCa! + peerCa!.slice(9),
    lacksLine,
  ]) {
    writeFileSync(withCa.peerCa, text);
    await expect(readIdentity(withCa)).rejects.toThrow(withCa.peerCa);
  }
  writeFileSync(withCa.peerCa, `# two copies\n${peerCa}\n${peerCa}`);
  expect((await readIdentity(withCa))!.peerCa).toContain(peerCa);
  // `cat` joins files that lack the last line end like this, and OpenSSL would read neither certificate.
  writeFileSync(withCa.peerCa, peerCa!.trim() + peerCa!.trim());
  expect((await readIdentity(withCa))!.peerCa).toBe(`${peerCa!.trim()}\n${peerCa!.trim()}`);
});

/** The certificate that a server presents. */
function shownBy(address: string): Promise<string> {
  const port = Number(address.split(":").at(-1));
  return new Promise((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", port, rejectUnauthorized: false });
    socket.once("error", reject);
    socket.once("secureConnect", () => {
      resolve(socket.getPeerX509Certificate()!.serialNumber);
      socket.destroy();
    });
  });
}

test("a running node presents renewed certificates to clients and to other nodes", async () => {
  const authority = await makeCa("nodes");
  const use = async () => {
    const { certificate, key } = await signedBy(authority);
    writeFileSync(files.certificate, certificate);
    writeFileSync(files.key, key);
    return certificate;
  };
  const serialOf = (certificate: string) => new X509Certificate(certificate).serialNumber;
  const renewals = vi.spyOn(TlsReloader.prototype, "start");
  const links = vi.spyOn(PeerNetwork.prototype, "renewTls");
  const former = await use();
  await using node = await startNode({
    ...{ node: 1, cluster: "renewed", data: join(folder, "data"), tls: files, log: { level: "fatal" } },
    bootstrap: [{ node: 1, address: "127.0.0.1:0" }],
  });
  expect(await shownBy(node.address)).toBe(serialOf(former));
  const renewed = await use();
  const renewal = renewals.mock.contexts[0] as TlsReloader;
  for (let i = 0; i < 2; i++) await renewal.check();
  expect(await shownBy(node.address)).toBe(serialOf(renewed));
  expect(links).toHaveBeenCalledWith(expect.objectContaining({ certificate: renewed }));
  writeFileSync(files.key, "");
  for (let i = 0; i < 2; i++) await renewal.check();
  expect(node.status().warnings).toEqual([
    expect.stringMatching(/previous files of `tls`.*node-key.pem: it is empty/),
  ]);
  await use().then(() => renewal.check());
  expect(node.status().warnings).toEqual([]);
  vi.restoreAllMocks();
});

test("an open connection ends when its CA is no longer trusted, and not before", async () => {
  const [nodes, former, next] = await Promise.all([makeCa("nodes"), makeCa("former"), makeCa("next")]);
  const identity = await signedBy(nodes);
  const server = await startServer({ tls: { ...identity, clientCa: former.certificate }, routes: () => {} });
  onTestFinished(() => server.stop(0));
  const { certificate: cert, key } = await signedBy(former);
  const session = connectHttp2(`https://127.0.0.1:${server.port}`, { ca: nodes.certificate, cert, key });
  const closed = new Promise((resolve) => session.on("error", () => {}).on("close", resolve));
  const request = () => once(session.request({ ":path": "/" }).resume(), "response");
  await request();
  server.renewTls({ ...identity, clientCa: `${former.certificate}\n${next.certificate}` });
  await request();
  server.renewTls({ ...identity, clientCa: next.certificate });
  await closed;
});
