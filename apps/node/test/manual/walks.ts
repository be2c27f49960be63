/** The shell commands of the README and the manual, in the order in which a user would run them. */
import { readFileSync, renameSync } from "node:fs";
import { expect, onTestFinished } from "vitest";
import { EtcdProcesses } from "../../../../packages/consensus-etcd/test/etcd/etcd-processes.ts";
import { unpacked } from "../../../../packages/storage-level/test/earlier-stores.ts";
import { userToken, writeUserKey } from "../app/users.ts";
import { blockOf } from "./pages.ts";
import type { Terminal } from "./terminal.ts";

/** A step without `commands` prepares or checks something that the manual describes in words. */
type Step = ((terminal: Terminal) => unknown) & { readonly commands?: readonly string[] };

/** Runs commands of the manual in one shell, and checks their output. */
function run(script: string | readonly string[], output: RegExp, status = 0): Step {
  const commands = [script].flat();
  const text = commands.join("\n") + (status === 0 ? "" : ` && exit 9 || test $? = ${status}`);
  const step = async (t: Terminal) => expect(await t.run(text), commands[0]).toMatch(output);
  return Object.assign(step, { commands });
}

/** Starts one node for each of the variants of a command, at the same time. */
function start(command: string, ...variants: readonly ((command: string) => string)[]): Step {
  const all = [command, ...variants.map((vary) => vary(command))];
  return Object.assign((t: Terminal) => Promise.all(all.map((each) => t.start(each))), {
    commands: [command],
  });
}

/** Lets an address of the manual stand for the node that was started last. */
function atLastNode(address: string): Step {
  return (t) => t.replace(address, t.started.at(-1)!.address);
}

const PRICES = "id,price\n1,9.5\n2,12.5\n";
const JSON_HEADERS = `-H 'content-type: application/json' -H "authorization: Bearer $TOKEN"`;
const CLIENT_TLS = "--ca nodes-authority.pem --certificate client-loader.pem --key client-loader.key";
const TOKEN = "at-least-16-characters";

/** The configuration of a cluster of one node, at the address that stands for 127.0.0.1:50052. */
const ONE_NODE = 'node: 1\ncluster: one\ndata: one\nbootstrap: [{ node: 1, address: "127.0.0.1:50052" }]\n';

/** A node of the cluster in docs/cluster.md. Those after the third join it. */
function configurationOf(node: number, port: number): string {
  const shown = blockOf("docs/cluster.md", "yaml").replace(/^(node: |data: .*)1$/gm, `$1${node}`);
  const joining = `join: ["1@127.0.0.1:50052"]\nlisten: { port: ${port} }\n`;
  return node <= 3 ? shown : shown.replace(/^bootstrap:.*/ms, joining);
}

export const WALKS: Readonly<Record<string, readonly Step[]>> = {
  "the README": [
    run("npm init -y && npm pkg set type=module", /package\.json/),
    run("npm config set allow-git=all --location=project", /^$/),
    (t) => ["example.mjs", "example.ts"].map((name) => t.write(name, blockOf("README.md", "ts"))),
    run("node example.mjs", /^alice 80\nbob 20\n$/),
    run("node example.ts", /^alice 80\nbob 20\n$/),
    start("npx khonsu start"),
    start("npx khonsu start --join"),
    start("npx khonsu start --join"),
    (t) => t.write("prices.csv", PRICES),
    run("npx khonsu put prices/2026 prices.csv", /^prices\/2026: 2 rows/),
    run("npx khonsu get prices/2026 --format json", /^\{"id":1,"price":9.5\}\n/),
    (t) => t.replace("COMMAND", "put"),
    run("khonsu COMMAND --help", /^Usage: khonsu put/),
    run("source <(khonsu completion bash)", /^$/),
  ],

  "three nodes, their shards, and the loss of two": [
    start("khonsu start --data ./node-1"),
    atLastNode("127.0.0.1:50052"),
    start("khonsu start --data ./node-2 --join 127.0.0.1:50052"),
    start("khonsu start --data ./node-3 --join 127.0.0.1:50052"),
    (t) => t.untilWell(),
    run(
      [
        "export KHONSU_ADDRESS=127.0.0.1:50052",
        "khonsu status",
        "printf 'id,name\\n1,Ada\\n' | khonsu put people - --primary-key id",
        "khonsu backup all.khonsu",
      ],
      /3 of 3 nodes ready.*all well.*people: 1 row.*1 row of 1 key/s,
    ),
    (t) => t.replace("SHARD", "0"),
    run("khonsu shards split SHARD", /shard 0 is/),
    run("khonsu shards list", /50%.*50%/s),
    (t) => t.run("khonsu shards merge 1; khonsu shards cancel; khonsu shards merge --all"),
    run("khonsu shards auto off", /only manually/),
    (t) => t.run("khonsu shards auto on"),
    run("khonsu shards limit --bytes 2GiB", /2,147,483,648 bytes/),

    (t) => Promise.all(t.started.slice(1).map(({ stop }) => stop())),
    (t) => t.replace("10.0.0.1:50052", t.started[0]!.address),
    run("khonsu backup rescued.khonsu --address 10.0.0.1:50052 --consistency available", /1 row of 1 key/),
    (t) => t.started[0]!.stop(),
    (t) => t.replace("/var/lib/khonsu", "node-1"),
    run("khonsu backup rescued.khonsu --dir /var/lib/khonsu", /1 row of 1 key/),
    (t) => t.start("khonsu start --data ./new"),
    atLastNode("10.0.1.1:50052"),
    run("khonsu restore rescued.khonsu --address 10.0.1.1:50052", /1 row under 1 key/),
    run("khonsu status --address 10.0.1.1:50052", /1 of 1 node/),
  ],

  "several machines": [
    (t) => t.replace("--host 10.0.0.1", "--host 127.0.0.1"),
    start("khonsu start --host 10.0.0.1"),
    atLastNode("10.0.0.1:50052"),
    (t) => t.replace("…", readFileSync(t.path("home/node-1/cluster.secret"), "utf8").trim()),
    (t) => Object.assign(t.env, { KHONSU_HOME: t.path("other-home") }),
    start("KHONSU_SECRET=… khonsu start --join 10.0.0.1:50052"),
    async (t) =>
      expect(await t.run("khonsu members list --address 10.0.0.1:50052")).toMatch(/active.*active/s),
  ],

  "configuration files and members": [
    async (t) => {
      const ports = await t.reserve(...[2, 3, 4, 5, 6].map((digit) => `127.0.0.1:5005${digit}`));
      for (const [index, port] of ports.entries())
        t.write(`node-${index + 1}.yaml`, configurationOf(index + 1, port));
    },
    start(
      "khonsu serve --config node-1.yaml",
      ...["2", "3"].map((node) => (command: string) => command.replace("1", node)),
    ),
    (t) => Object.assign(t.env, { KHONSU_ADDRESS: t.started.map(({ address }) => address).join() }),
    (t) => t.start("khonsu serve --config node-4.yaml"),
    (t) => t.start("khonsu serve --config node-5.yaml"),
    atLastNode("ADDRESS"),
    run("khonsu members add ADDRESS", /is a member and serves/),
    run("khonsu members replicas 5", /are to have 5 replicas/),
    (t) => t.run("khonsu members replicas 3"),
    (t) => t.replace("NODE", "5"),
    run("khonsu members weight NODE 2", /node 5 has weight 2/),
    run("khonsu members remove NODE", /node 5 is gone/),
  ],

  "files, HTTP and backups": [
    (t) => t.start("khonsu start"),
    atLastNode("127.0.0.1:50052"),
    atLastNode("10.0.0.1:50052"),
    (t) => {
      t.write("all-trips.csv", "id,vendor,at\n1,a,2026-01-01T10:00:00Z\n");
      for (const name of ["logs/a", "logs/b", "late"]) t.write(`${name}.csv`, "line\nup\n");
      for (const region of ["east", "west"]) t.write(`sales/${region}.csv`, `region,sum\n${region},5\n`);
      return t.run("khonsu put counters all-trips.csv --dir data; khonsu put counters all-trips.csv");
    },
    (t) => t.run("khonsu get counters -o trips.parquet"),
    run("khonsu put trips trips.parquet --primary-key id --index vendor,at", /^trips: 1 row/),
    run("khonsu import 'logs/*.csv' late.csv --table logs", /3 rows/),
    run("khonsu import sales --prefix sales/ --by region", /2 rows under 2 keys/),
    run("khonsu get trips -o trips.csv", /^$/),
    (t) => expect(readFileSync(t.path("trips.csv"), "utf8")).toMatch(/^id,vendor,at\n1,a,2026-01-01/),
    run("khonsu export sales.parquet --prefix sales/", /2 rows of 2 keys/),
    run(
      `curl ${JSON_HEADERS} -d '{"key": "counters"}' http://127.0.0.1:50052/khonsu.client.v1.KhonsuService/Get`,
      /"version":/,
    ),
    run("khonsu backup all.khonsu --address 10.0.0.1:50052", /7 rows of 5 keys/),
    run("khonsu backup all.khonsu --dir ./data", /1 row of 1 key/),
    (t) => t.start("khonsu start --data ./new"),
    atLastNode("10.0.1.1:50052"),
    run("khonsu restore all.khonsu --address 10.0.1.1:50052", /1 row under 1 key/),
  ],

  "an unreadable table": [
    async (t) => renameSync(await unpacked("altered tables", t.path(".")), t.path("data")),
    run("khonsu backup saved.khonsu --dir ./data --skip-unreadable", /skipped "goods"/, 1),
    run(
      "khonsu backup saved.khonsu --dir ./data --skip-unreadable --column-types 'goods=sku: int32, price: float64'",
      /^(?!.*skipped "goods")/s,
    ),
    run("khonsu restore saved.khonsu --dir ./new", /rows under/),
    async (t) => expect(await t.run("khonsu get goods --dir ./new")).toMatch(/^sku,price\n1,1.5\n/),
  ],

  functions: [
    (t) => t.write("package.json", '{ "type": "module" }'),
    (t) => t.write("app.ts", blockOf("docs/functions.md", "ts")),
    start("npx khonsu start --app app.ts"),
    run("npx khonsu call shows", /^\[\{"name":"gala","left":100\}\]\n$/),
    run(`npx khonsu call book '{"show": "gala"}' --as ann --claims '{"role": "usher"}'`, /^100\n$/),
    run("openssl rand -hex 32 > cluster.secret", /^$/),
    async (t) => {
      await t.reserve("127.0.0.1:50052");
      const key = `keyFile: ${writeUserKey(t.path("."))}`;
      t.write("users.yaml", ONE_NODE + blockOf("docs/users.md", "yaml").replace(/jwks: .*/, key));
      t.write("tokens.json", JSON.stringify({ tokens: [{ name: "loader", token: TOKEN }] }));
      t.env.TOKEN = await userToken("ann");
      await t.start("khonsu serve --config users.yaml");
    },
    run(
      `curl ${JSON_HEADERS} -H "khonsu-call-id: $(date +%s)000-$(openssl rand -hex 16)" -d '{"show": "gala"}' http://127.0.0.1:50052/app/book`,
      /\{"result":100\}/,
    ),
  ],

  TLS: [
    run(
      "khonsu certificates --node 1=10.0.0.1,db-1.example --node 2=10.0.0.2 --node 3=10.0.0.3 --client loader",
      /node-3\.pem/,
    ),
    (t) => t.run("cp certificates/* ."),
    (t) => t.reserve("127.0.0.1:50052"),
    (t) => t.write("khonsu.config.yaml", ONE_NODE + blockOf("docs/security.md", "yaml")),
    (t) => t.start("khonsu serve --config khonsu.config.yaml"),
    atLastNode("10.0.0.1:50052"),
    run(`khonsu status --address 10.0.0.1:50052 ${CLIENT_TLS}`, /1 of 1 node/),
    run("khonsu certificates new --config khonsu.config.yaml --client loader", /new.*node-1\.pem/s),
  ],

  etcd: [
    async (t) => {
      const etcd = await (await EtcdProcesses.start(3)).ready();
      onTestFinished(() => etcd.stop());
      for (const [index, endpoint] of etcd.endpoints.entries())
        t.replace(`10.0.0.${7 + index}:2379`, endpoint);
      t.env.ETCDCTL_ENDPOINTS = etcd.endpoints.join();
      await t.reserve("127.0.0.1:50052");
      t.write("etcd.yaml", ONE_NODE + blockOf("docs/etcd.md", "yaml"));
      await t.start("khonsu serve --config etcd.yaml");
      t.env.KHONSU_ADDRESS = t.started[0]!.address;
      t.write("prices.csv", PRICES);
      await t.run("khonsu put prices prices.csv");
      t.replace("FILE", "all.khonsu");
    },
    run("khonsu backup FILE --consistency available", /2 rows of 1 key/),
    run(
      [
        `revision=$(etcdctl endpoint status --write-out=json | grep -o '"revision":[0-9]*' | head -1 | grep -o '[0-9]*$')`,
        'etcdctl compact "$revision"',
        "etcdctl defrag --cluster",
        "etcdctl alarm disarm",
      ],
      /compacted revision \d+(\nFinished defragmenting.*){3}/,
    ),
    (t) => t.run("khonsu put prices prices.csv"),
  ],
};
