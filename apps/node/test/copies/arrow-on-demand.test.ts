/** A bundled client loads Arrow with its first Arrow value, and keeps the order of its calls and results. */
import { appendFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type * as client from "@khonsu/app/client";
import { type Table, tableFromArrays } from "apache-arrow";
import { build } from "esbuild";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { TemporaryDirectory } from "../../src/temporary-directory.ts";
import { LONG_TIMEOUTS } from "../node/calm.ts";
import { LocalCluster } from "../node/local-cluster.ts";
import type definition from "./arrow-app.ts";

const cluster = await LocalCluster.open(1, {
  ...LONG_TIMEOUTS,
  app: { module: join(import.meta.dirname, "arrow-app.ts") },
  log: { level: "silent" },
});
afterAll(() => cluster.close());

const table = tableFromArrays({ n: [0, 0] });

const numbersIn = (data: unknown) => (Array.isArray(data) ? data : [...(data as Table).getChild("n")!]);

/** A new copy of the client. The download of its codec lasts until `finish` is called. */
async function newPage(splitting = true) {
  const directory = new TemporaryDirectory("khonsu-page-");
  const { metafile } = await build({
    stdin: { contents: 'export * from "@khonsu/app/client";', resolveDir: import.meta.dirname },
    absWorkingDir: directory.path,
    outdir: ".",
    outExtension: { ".js": ".mjs" },
    ...{ bundle: true, splitting, format: "esm", metafile: true },
  });
  const codec = join(
    directory.path,
    Object.keys(metafile.outputs).find((name) => /^codec/.test(name)) ?? "none",
  );
  const [begun, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const download = { hasBegun: false, begun: begun.promise, finish: finished.resolve };
  Reflect.set(globalThis, codec, () => {
    download.hasBegun = true;
    begun.resolve();
    return finished.promise;
  });
  appendFileSync(codec, `await globalThis[${JSON.stringify(codec)}]();`);
  const { connectApp }: typeof client = await import(pathToFileURL(join(directory.path, "stdin.mjs")).href);
  let onMessage = (_: string) => {};
  const webSocket = (url: string) => {
    const socket = new WebSocket(url);
    socket.addEventListener("message", ({ data }) => onMessage(new TextDecoder().decode(data)));
    return socket;
  };
  const api = connectApp<typeof definition>({ addresses: cluster.addresses, webSocket });
  onTestFinished(() => {
    api.close();
    Reflect.deleteProperty(globalThis, codec);
    directory[Symbol.dispose]();
  });
  const arrivalOf = (text: string) =>
    new Promise<void>((resolve) => {
      onMessage = (message) => message.includes(text) && resolve();
    });
  return { api, codec, download, arrivalOf };
}

test("no other value loads it", async () => {
  const { api, download } = await newPage();
  const value = [new Date(0), 1n, Uint8Array.of(1), Float32Array.of(1), '{"$batch":"AA=="}'];
  expect(await api.echo(value)).toEqual(value);
  expect(download.hasBegun).toBe(false);
});

test("later results wait for one that needs it, and a mutation for the subscription that shows it", async () => {
  const { api, download, arrivalOf } = await newPage();
  const events: unknown[] = [];
  api.numbers.subscribe({ list: "results", asTable: true }, ({ data }) => events.push(numbersIn(data)));
  await expect.poll(() => events).toEqual([[]]);
  const adding = api.add({ list: "results", n: 1 }).then(() => events.push("added"));
  await download.begun;
  const arrival = arrivalOf("later");
  const echoing = api.echo("later").then((text) => events.push(text));
  await arrival;
  expect(events).toEqual([[]]);
  download.finish();
  await Promise.all([adding, echoing]);
  expect(events).toEqual([[], [1], "added", "later"]);
});

test("later mutations wait for one whose arguments need it, and keep the arguments that they got", async () => {
  const { api, download } = await newPage();
  const args = { list: "arguments", n: 10, table: table as Table | undefined };
  const calls = [api.add(args), api.add(Object.assign(args, { n: 20, table: undefined }))];
  args.n = 30;
  await download.begun;
  download.finish();
  await Promise.all([...calls, api.add(args)]);
  expect(await api.numbers({ list: "arguments" })).toEqual([12, 20, 30]);
});

test("subscriptions whose arguments need it start when it is there, unless they were stopped", async () => {
  const { api, download } = await newPage();
  const seen: Record<string, unknown> = {};
  const note = (name: string) => (state: client.QueryState<{ readonly rows: unknown }>) => {
    seen[name] = state.data?.rows;
  };
  api.rowCount.subscribe({ table, page: { limit: 1 } }, note("stopped"))();
  api.rowCount.subscribe({ table, page: { limit: 1 } }, note("whole"));
  api.rowCount.subscribePages({ table }, 1, note("pages"));
  download.finish();
  await expect.poll(() => seen).toEqual({ whole: [2], pages: [2] });
});

test.each([true, false])("with splitting %s, results and errors have Arrow values", async (splitting) => {
  for (const kind of ["result", "error"]) {
    const { api, download } = await newPage(splitting);
    download.finish();
    const value = kind === "result" ? await api.batch() : await api.refuse().catch(({ data }) => data);
    expect(numbersIn(value)).toEqual([7]);
  }
});

test("if it cannot be loaded, only what needs it fails, with a code that tells whether it was applied", async () => {
  const { api, codec, download } = await newPage();
  renameSync(codec, `${codec}.gone`);
  const cause = { code: "ERR_MODULE_NOT_FOUND" };
  const calls = [api.add({ list: "failure", n: 1, table }), api.add({ list: "failure", n: 5 })];
  await expect(calls[0]).rejects.toMatchObject({ code: "KHONSU_UNAVAILABLE", cause });
  await calls[1];
  await expect(api.batch()).rejects.toMatchObject({ code: "KHONSU_IN_DOUBT", cause });
  const error = new Promise((resolve) => api.echo.subscribe(table, (state) => resolve(state.error)));
  expect(await error).toMatchObject({ code: "KHONSU_UNAVAILABLE" });
  expect(await api.numbers({ list: "failure" })).toEqual([5]);

  renameSync(`${codec}.gone`, codec);
  download.finish();
  expect(numbersIn(await api.batch())).toEqual([7]);
});
