/** A short life of an app in the installed command, with a function that gets stuck among its faults. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { type ConnectedApp, connectApp } from "@khonsu/app/client";
import { installedProject } from "@khonsu/properties/installed-project";
import { expect, onTestFinished, test } from "vitest";
import { Prng } from "../../../../../packages/testkit/src/simulator/prng.ts";
import { freePorts } from "../../../src/launcher/free-ports.ts";
import { ServerProcess } from "../../../src/launcher/server-process.ts";
import { FIRST_VERSION, Life, type Row, type World } from "../life.ts";
import type { makeApp, Subscription, Version } from "./life-app.ts";

const PATIENTLY = { timeout: 60_000 };
const OPERATIONS = [
  "reorder",
  "backup",
  "jam",
  "convert",
  "kill",
  "rename",
  "split",
  "restore",
  "reroute",
  "stop",
];

test("no cancelled job runs, none is lost, and each charge has one key", { timeout: 400_000 }, async () => {
  const prng = new Prng(Number(process.env.KHONSU_SEED ?? 1));
  const life = new Life(() => prng.fraction());
  const service = createServer((request, response) => {
    const mayFail = life.onPayment(`${request.headers["idempotency-key"]}`, Number(request.url!.slice(1)));
    response.writeHead(mayFail ? life.pick([200, 200, 503]) : 200).end();
  });
  await once(service.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void service.close().closeAllConnections());
  const world = new InstalledWorld((await freePorts(1))[0]!, (service.address() as AddressInfo).port);
  onTestFinished(() => world.close());
  await world.start();
  for (const operation of OPERATIONS) {
    if (operation === "restore") await life.restore(world);
    await life.step(world, operation);
  }
  const { billed, cancelled } = await life.check(world);
  expect(Math.min(billed, cancelled)).toBeGreaterThan(0);
});

class InstalledWorld implements World {
  readonly faults = {
    kill: () => this.start("SIGKILL"),
    stop: () => this.start("SIGTERM"),
    split: async () => void (await this.#khonsu("shards", "split", "0")),
    jam: () => this.#jam(),
  };
  readonly sleep = setTimeout;
  readonly #folder = mkdtempSync(join(installedProject(), "life-"));
  readonly #command = join(installedProject(), "node_modules/.bin/khonsu");
  readonly #address: string;
  readonly #servicePort: number;
  readonly #api: ConnectedApp<ReturnType<typeof makeApp>>;
  #process: ServerProcess | undefined;
  #restores = 0;

  constructor(port: number, servicePort: number) {
    this.#address = `127.0.0.1:${port}`;
    this.#servicePort = servicePort;
    this.#api = connectApp({ addresses: [this.#address], timeoutMs: 20_000 });
    cpSync(join(import.meta.dirname, "life-app.ts"), join(this.#folder, "life-app.ts"));
    this.#save(FIRST_VERSION);
  }

  /** @param signal ends the node that is running */
  async start(signal: "SIGKILL" | "SIGTERM" = "SIGKILL", hasApp = true): Promise<void> {
    await this.#process?.end(signal);
    const config = join(this.#folder, "config.json");
    const settings = {
      ...{
        node: 1,
        cluster: "life",
        data: `data-${this.#restores}`,
        placement: { shards: 2, delimiter: "/" },
      },
      bootstrap: [{ node: 1, address: this.#address }],
      ...(hasApp && { app: { module: "app.ts", blockingMs: 1000 } }),
    };
    writeFileSync(config, JSON.stringify(settings));
    this.#process = new ServerProcess([process.execPath, this.#command, "serve", "--config", config]);
    expect(await this.#process.start(" serves at "), this.#process.log).toBe(true);
  }

  async close(): Promise<void> {
    this.#api.close();
    await this.#process?.end("SIGKILL");
  }

  call(name: "subscribe" | "cancel", args: Subscription): Promise<boolean> {
    return this.#api[name](args).then(
      () => true,
      () => false,
    );
  }

  rows(): Promise<Row[] | undefined> {
    return this.#api.all().catch(() => undefined);
  }

  async deploy(version: Version): Promise<void> {
    this.#save(version);
    this.#process!.signal("SIGUSR2");
    await expect.poll(() => this.#api.version(), PATIENTLY).toBe(version.number);
  }

  async backUp(): Promise<void> {
    await this.#khonsu("backup", join(this.#folder, "all.khonsu"));
  }

  async restore(): Promise<void> {
    this.#restores++;
    await this.start("SIGKILL", false);
    await this.#khonsu("restore", join(this.#folder, "all.khonsu"), "--run-jobs");
    await this.start("SIGTERM");
  }

  /** The pause outlasts a restart, or else the node would stall three more times. */
  async #jam(): Promise<void> {
    const status = () => fetch(`http://${this.#address}/status.json`).then((response) => response.text());
    const stalls = () => this.#process!.log.split("stuck code of the app was ended").length - 1;
    await this.#api.jamAll();
    await expect.poll(status, PATIENTLY).toContain("the jobs of jam keep getting stuck");
    expect(this.#process!.log).toMatch(/"function":"jam","job":"[\w-]+","attempt":1/);
    expect(stalls()).toBeLessThanOrEqual(4);
    await this.start();
    await expect.poll(status, PATIENTLY).toContain("the jobs of jam keep getting stuck");
    expect(stalls()).toBe(0);
    await this.#khonsu("jobs", "cancel", "jam", "--all");
  }

  #khonsu(...args: string[]): Promise<unknown> {
    return promisify(execFile)(process.execPath, [this.#command, ...args, "--address", this.#address]);
  }

  #save(version: Version): void {
    const source = `import { makeApp } from "./life-app.ts";
      export default makeApp(${JSON.stringify(version)}, async (key, { id }) => {
        const response = await fetch("http://127.0.0.1:${this.#servicePort}/" + id, { headers: { "idempotency-key": key } });
        if (!response.ok) throw new Error("The service has failed");
      });`;
    writeFileSync(join(this.#folder, "app.ts"), source);
  }
}
