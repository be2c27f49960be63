/**
 * The texts that `--help` adds to the commands: a one-line summary and examples. `examples.long.test.ts` runs
 * the examples in this order, in one folder.
 */
import type { Command } from "commander";

interface CommandHelp {
  readonly summary: string;
  readonly examples: readonly string[];
}

/** The texts, keyed by command path. */
export const HELP: Readonly<Record<string, CommandHelp>> = {
  start: {
    summary: "runs a node on this machine, without a configuration",
    examples: ["khonsu start", "khonsu start --join --app app.ts"],
  },
  serve: {
    summary: "runs a node from a configuration file",
    examples: ["khonsu serve --config khonsu.config.yaml"],
  },
  put: {
    summary: "writes the rows of a file under a key, or adds them",
    examples: [
      "khonsu put accounts/basel accounts.csv",
      "khonsu put accounts/basel accounts.csv --upsert",
      "khonsu put customers accounts.csv --primary-key id --index name",
      "khonsu put customers accounts.csv --cascade",
    ],
  },
  get: {
    summary: "prints the rows of a key",
    examples: ["khonsu get accounts/basel", "khonsu get accounts/basel --format json"],
  },
  scan: {
    summary: "prints the rows of many keys, or only the keys",
    examples: ["khonsu scan --prefix accounts/", "khonsu scan --keys"],
  },
  tables: {
    summary: "lists the tables with their rows and bytes",
    examples: ["khonsu tables", "khonsu tables --declared"],
  },
  describe: {
    summary: "prints the columns, key and indexes of a table",
    examples: ["khonsu describe accounts/basel"],
  },
  sql: {
    summary: "runs SQL: queries, changes, or a prompt",
    examples: [
      "khonsu sql 'select count(*) as accounts from accounts.basel'",
      `khonsu sql "update accounts.basel set name = 'Ada L.' where id = ?" 1`,
    ],
  },
  txn: {
    summary: "runs a script of operations as one transaction",
    examples: [`echo 'append ledger {"amount": 5}' | khonsu txn -`],
  },
  call: {
    summary: "calls a function of the app that the nodes run",
    examples: [`khonsu call greet '{"name": "Ada"}'`, `khonsu call greet '{"name": "Ada"}' --as ada`],
  },
  jobs: {
    summary: "lists, retries, cancels, pauses and resumes the app's jobs",
    examples: ["khonsu jobs"],
  },
  "jobs list": {
    summary: "lists the jobs",
    examples: ["khonsu jobs list --state failed"],
  },
  "jobs retry": {
    summary: "runs failed jobs again",
    examples: ["khonsu jobs retry charge"],
  },
  "jobs cancel": {
    summary: "removes jobs that wait or have failed",
    examples: ["khonsu jobs cancel charge --failed"],
  },
  "jobs pause": {
    summary: "starts no further jobs",
    examples: ["khonsu jobs pause charge"],
  },
  "jobs resume": {
    summary: "lets paused jobs run",
    examples: ["khonsu jobs resume"],
  },
  import: {
    summary: "loads files as one table, or split into many keys",
    examples: [
      "khonsu import flights.csv --prefix flights/ --by city",
      "khonsu import flights.csv --table all-flights",
    ],
  },
  export: {
    summary: "writes many keys into one file, or a folder",
    examples: ["khonsu export flights.arrow --prefix flights/"],
  },
  watch: {
    summary: "prints changes as they are committed",
    examples: ["khonsu watch --prefix accounts/"],
  },
  delete: {
    summary: "deletes keys",
    examples: ["khonsu delete accounts/basel"],
  },
  backup: {
    summary: "writes a snapshot of all keys into one file",
    examples: ["khonsu backup all.khonsu"],
  },
  restore: {
    summary: "restores a backup",
    examples: ["khonsu restore all.khonsu --exists replace"],
  },
  status: {
    summary: "shows nodes, shards, leaders and lag",
    examples: ["khonsu status"],
  },
  members: {
    summary: "shows and changes the members of the cluster",
    examples: ["khonsu members list"],
  },
  "members list": {
    summary: "lists the members",
    examples: ["khonsu members list"],
  },
  "members add": {
    summary: "waits until a new node is a member and is ready",
    examples: ["khonsu members add 127.0.0.1:50053"],
  },
  "members weight": {
    summary: "sets a node's share of the replicas",
    examples: ["khonsu members weight 2 1.5"],
  },
  "members replicas": {
    summary: "sets how many replicas each shard has",
    examples: ["khonsu members replicas 1"],
  },
  "members remove": {
    summary: "removes a node, even a dead one",
    examples: ["khonsu members remove 2"],
  },
  shards: {
    summary: "shows, splits and merges shards",
    examples: ["khonsu shards list"],
  },
  "shards list": {
    summary: "lists the shards and their share of the keys",
    examples: ["khonsu shards list"],
  },
  "shards split": {
    summary: "moves half of a shard's keys to another shard",
    examples: ["khonsu shards split 0", "khonsu shards split 0 --into 4"],
  },
  "shards merge": {
    summary: "moves all keys of a shard to another one",
    examples: ["khonsu shards merge 1 --into 0", "khonsu shards merge --all"],
  },
  "shards cancel": {
    summary: "cancels the key migration in progress",
    examples: ["khonsu shards cancel"],
  },
  "shards auto": {
    summary: "sets whether shards are split and merged automatically",
    examples: ["khonsu shards auto off"],
  },
  "shards limit": {
    summary: "sets the size above which a shard is split",
    examples: ["khonsu shards limit --bytes 2GiB"],
  },
  certificates: {
    summary: "creates certificates for mutual TLS",
    examples: ["khonsu certificates --node 1=10.0.0.1,db-1.example --node 2=10.0.0.2 --client loader"],
  },
  demo: {
    summary: "shows a cluster of three nodes that loses its leader",
    examples: ["khonsu demo --embedded --rows 1000 --seconds 1"],
  },
  completion: {
    summary: "prints a completion script for a shell",
    examples: ["khonsu completion bash"],
  },
  help: {
    summary: "shows the help of a command",
    examples: ["khonsu help members add"],
  },
};

/** Adds the texts to a command and its subcommands. */
export function withHelp(command: Command, parent = ""): void {
  const path = `${parent}${command.name()}`;
  const help = HELP[path];
  if (help !== undefined) {
    command.summary(help.summary);
    command.addHelpText("after", `\n${examplesText(help.examples)}`);
  }
  for (const below of command.commands) withHelp(below, `${path} `);
}

function examplesText(examples: readonly string[]): string {
  const title = examples.length === 1 ? "Example:" : "Examples:";
  return [title, ...examples.map((example) => `  $ ${example}`)].join("\n");
}
