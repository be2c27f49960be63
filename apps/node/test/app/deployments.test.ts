/** AP-14, AP-31: which version of an app serves, and what the status says about the others. */
import { type App, type AppStore, app } from "@khonsu/app";
import { Khonsu, KhonsuError } from "@khonsu/core";
import { expect, test, vi } from "vitest";
import { Deployments } from "../../src/app/deployments.ts";
import type { loadApp } from "../../src/app/load-app.ts";
import { appSettings } from "../../src/node/config/app-settings.ts";
import { createLogger } from "../../src/node/logger.ts";
import greeter from "./greeter.ts";

type Source = () => App | Promise<App>;

const eventually = (check: () => unknown) => vi.waitFor(check, { timeout: 30_000, interval: 5 });
const never = () => new Promise<never>(() => {});
const migrating = (run: () => unknown) => () =>
  app({ tables: {}, migrations: [{ name: "import", run }] }).define({});
const fail = (): never => {
  throw new Error("a mistake\nin two lines");
};

/** The versions are numbered from 0. */
async function open(store: AppStore, first: Source = () => greeter) {
  const state = { source: first, now: 0, signals: [] as AbortSignal[] };
  const load: typeof loadApp = (_, { ended }) =>
    new Promise((resolve, reject) => {
      const version = `${state.signals.push(ended) - 1}`;
      ended.addEventListener("abort", () => reject(ended.reason));
      Promise.resolve(state.source()).then((loaded) => resolve({ app: loaded, version }), reject);
    });
  const deployments = new Deployments({
    ...{ settings: appSettings.parse({ module: "app.ts" }), store, log: createLogger("silent", {}) },
    ...{ onEvent() {}, load, now: () => state.now, print: undefined },
  });
  await deployments.open();
  deployments.start();
  return {
    deployments,
    state,
    deploy(source: Source): void {
      state.source = source;
      deployments.reload();
    },
    serves: (version: number) => eventually(() => expect(deployments.current?.version).toBe(`${version}`)),
    shows: (...notes: string[]) =>
      eventually(() => expect(deployments.notes).toEqual(notes.map((note) => expect.stringMatching(note)))),
    ended: () => state.signals.map(({ aborted }) => aborted),
    [Symbol.asyncDispose]: () => deployments.close(),
  };
}

test.each(["KHONSU_UNAVAILABLE", "KHONSU_IN_DOUBT"] as const)(
  "an app waits for a new cluster that fails with %s",
  async (code) => {
    await using db = await Khonsu.open();
    let count = 0;
    await using node = await open({
      live: (body) => db.live(body),
      transact: (body) =>
        count++ === 0 ? Promise.reject(new KhonsuError(code, "Not yet")) : db.transact(body),
    });
    await node.serves(0);
  },
);

test.each<[string, Source]>([
  ["its module is loading", never],
  ['its migration "import" is running', migrating(never)],
])("a deployment shows while %s, and the next one supersedes it", async (step, source) => {
  await using db = await Khonsu.open();
  await using node = await open(db);
  await node.serves(0);
  node.deploy(source);
  expect(node.deployments.notes).toEqual([]);
  node.state.now += 7000;
  await node.shows(`has not finished after 7 s: ${step}$`);
  node.deploy(() => greeter);
  await node.serves(2);
  await node.shows();
  expect(node.ended()).toEqual([true, true, false]);
  await node.deployments.close();
  expect(node.ended()).toEqual([true, true, true]);
});

test.each<[string, Source]>([
  ["module", fail],
  ["migration", migrating(fail)],
])("a version whose %s fails ends, and shows until another one serves", async (_, source) => {
  await using db = await Khonsu.open();
  await using node = await open(db);
  await node.serves(0);
  node.deploy(source);
  await node.shows("was refused: .*a mistake$");
  expect([node.ended(), node.deployments.failure]).toEqual([[false, true], undefined]);
  node.deploy(() => greeter);
  await node.shows();
});

test("a module that fails does not stop the migration of an earlier version", async () => {
  await using db = await Khonsu.open();
  const { promise, resolve } = Promise.withResolvers<void>();
  await using node = await open(
    db,
    migrating(() => promise),
  );
  node.deploy(fail);
  await node.shows("was refused");
  expect(node.deployments.failure).toBeUndefined();
  resolve();
  await node.serves(0);
  await node.shows("was refused");
});

test("a version that is superseded during its commit serves, since the store has changed", async () => {
  await using db = await Khonsu.open();
  let onCommit: (() => Promise<unknown>) | undefined;
  await using node = await open({
    live: (body) => db.live(body),
    transact: (body, options) =>
      db.transact(async (tx) => {
        const result = await body(tx);
        const work = onCommit;
        onCommit = undefined;
        await work?.();
        return result;
      }, options),
  });
  await node.serves(0);
  const failing = app({ tables: {}, migrations: [{ name: "other", run: fail }] }).define({});
  node.deploy(
    migrating(() => {
      onCommit = () => {
        node.deploy(() => failing);
        return new Promise(setImmediate);
      };
    }),
  );
  await node.shows("was refused");
  expect([node.deployments.current?.version, node.ended()]).toEqual(["1", [true, false, true]]);
});
