/**
 * Tests certificates with third-party clients, under an intermediate CA, and during the CA rotation that
 * docs/security.md describes.
 */
import { execFile, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { Agent, get } from "node:https";
import { join } from "node:path";
import { promisify } from "node:util";
import { connectionOf, startServer, type TlsIdentity } from "@khonsu/transport-connect/internal";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { quickKhonsu } from "../quick-khonsu.ts";

const directory = new TemporaryDirectory("khonsu-tls-clients-");
const place = (name: string) => join(directory.path, name);
const textOf = (...names: string[]) => names.map((name) => readFileSync(place(name), "utf8")).join("");
const has = (command: string, flag: string) => spawnSync(command, [flag]).status === 0;
const run = (command: string, ...args: string[]) =>
  promisify(execFile)(command, args, { cwd: directory.path });
/** In another process, because its X.509 library disturbs the one that other tests load into this worker. */
const certify = (folder: string) =>
  quickKhonsu({}, "certificates", place(folder), "--node", "1=127.0.0.1", "--client", "a");

beforeAll(() => certify("new"));
afterAll(() => directory[Symbol.dispose]());

/** A node's files with the certificate from one folder, and the CAs from several. */
function identityOf(folder: string, trusted: readonly string[]): TlsIdentity {
  return {
    certificate: textOf(`${folder}/node-1.pem`),
    key: textOf(`${folder}/node-1.key`),
    peerCa: textOf(...trusted.map((each) => `${each}/nodes-authority.pem`)),
    clientCa: textOf(...trusted.map((each) => `${each}/clients-authority.pem`)),
  };
}

/** A listener that responds with the role of the caller's certificate. */
async function serve(tls: TlsIdentity) {
  const server = await startServer({
    tls,
    routes: () => {},
    http: (request, response) => {
      const { isClient, isPeer } = connectionOf(request);
      response.end(isPeer ? "peer" : isClient ? "client" : "nobody");
      return true;
    },
  });
  onTestFinished(() => server.stop(0));
  return { server, url: `https://127.0.0.1:${server.port}/` };
}

function roleAt(url: string, agent: Agent): Promise<string> {
  return new Promise((resolve, reject) => {
    get(url, { agent }, (response) => response.once("data", (role) => resolve(String(role)))).on(
      "error",
      reject,
    );
  });
}

function makeCertificate(name: string, subject: string, ...more: string[]) {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", `${name}.key`];
  return run("openssl", "req", "-x509", ...key, "-out", `${name}.pem`, "-subj", subject, ...more);
}

test("certificates have names", () => {
  const { issuer, subject } = new X509Certificate(textOf("new/node-1.pem"));
  expect([subject, issuer]).toEqual(["CN=node-1", expect.stringMatching(/^CN=Khonsu nodes \w+$/)]);
});

test.runIf(has("curl", "--version"))("curl verifies the node and is admitted", async () => {
  const { url } = await serve(identityOf("new", ["new"]));
  const files = [
    "--cacert",
    "new/nodes-authority.pem",
    "--cert",
    "new/client-a.pem",
    "--key",
    "new/client-a.key",
  ];
  expect((await run("curl", "-sS", "--noproxy", "*", ...files, url)).stdout).toBe("client");
});

test.runIf(has("python3", "--version"))("Python verifies the node strictly and is admitted", async () => {
  const { server } = await serve(identityOf("new", ["new"]));
  const program = `
import http.client, ssl
context = ssl.create_default_context(cafile="new/nodes-authority.pem")
context.verify_flags |= ssl.VERIFY_X509_STRICT
context.load_cert_chain("new/client-a.pem", "new/client-a.key")
connection = http.client.HTTPSConnection("127.0.0.1", ${server.port}, context=context)
connection.request("GET", "/")
print(connection.getresponse().read().decode(), end="")`;
  expect((await run("python3", "-c", program)).stdout).toBe("client");
});

test.runIf(has("openssl", "version")).each([
  ["clientCa", "client", "TLSv1.3"],
  ["clientCa", "client", "TLSv1.2"],
  ["peerCa", "peer", "TLSv1.3"],
] as const)(
  "a certificate under an intermediate of %s is a %s in %s, on each connection",
  async (kind, role, maxVersion) => {
    await makeCertificate("root", "/CN=root");
    await makeCertificate("middle", "/CN=middle", "-CA", "root.pem", "-CAkey", "root.key");
    await makeCertificate("leaf", "/CN=leaf", "-CA", "middle.pem", "-CAkey", "middle.key");
    const { url } = await serve({ ...identityOf("new", ["new"]), [kind]: textOf("root.pem") });
    const shown = { cert: textOf("leaf.pem", "middle.pem"), key: textOf("leaf.key") };
    // The agent resumes its TLS session if the server lets it.
    const agent = new Agent({ ca: textOf("new/nodes-authority.pem"), ...shown, maxVersion });
    for (let i = 0; i < 3; i++) expect(await roleAt(url, agent)).toBe(role);
  },
);

test.runIf(has("openssl", "version"))(
  "CAs with empty names are replaced without a rejected connection",
  async () => {
    mkdirSync(place("old"));
    for (const name of ["nodes", "clients"]) await makeCertificate(`old/${name}-authority`, "/");
    const made = await certify("old");
    expect(made.stderr).toContain("has an empty name");
    const steps = [
      ["old", ["old"]],
      ["old", ["old", "new"]],
      ["new", ["old", "new"]],
      ["new", ["new"]],
    ] as const;
    const { server, url } = await serve(identityOf("old", ["old"]));
    const rolesOf = (folder: string, trusted: readonly string[]) => {
      const ca = identityOf(folder, trusted).peerCa;
      const agents = ["node-1", "client-a"].map(
        (name) =>
          new Agent({ ca, cert: textOf(`${folder}/${name}.pem`), key: textOf(`${folder}/${name}.key`) }),
      );
      return Promise.all(agents.map((agent) => roleAt(url, agent)));
    };
    for (const [index, [folder, trusted]] of steps.entries()) {
      server.renewTls(identityOf(folder, trusted));
      // Other nodes and clients are one step behind or ahead.
      for (const [shown, known] of steps.slice(Math.max(0, index - 1), index + 2))
        expect(await rolesOf(shown, known)).toEqual(["peer", "client"]);
    }
    expect(await rolesOf("old", ["new"])).toEqual(["nobody", "nobody"]);
  },
);
