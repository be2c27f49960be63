/**
 * Each shell command of the README and the manual must be a step of a walk, or be listed with the reason why
 * it is not. Two pages have tests of their own, which take the commands from their blocks.
 */
import { expect, test } from "vitest";
import { commandsIn, PAGES, textOf } from "./pages.ts";
import { WALKS } from "./walks.ts";

/** The commands that no walk runs, by the reason. */
const NOT_HERE: Readonly<Record<string, readonly string[]>> = {
  "tools/install-check runs them, since they need a registry": [
    "npm install git+file:///path/to/khonsu",
    "npm install URL",
    "npm pack --allow-git=all URL && npm install --global ./khonsu-*.tgz",
    "pnpm add --allow-build=khonsu@URL --allow-build=classic-level khonsu@URL apache-arrow@21",
    "npx -y pnpm@12 pack-all /tmp/khonsu",
    'npx -y pnpm@12 pack-all "$PWD/packages-out"',
    'npx -y pnpm@12 pack-all "$PWD/apps/node/deploy/packages"',
    "npm install /tmp/khonsu/khonsu-core-*.tgz apache-arrow@21",
    "npm install /tmp/khonsu/khonsu-core-*.tgz /tmp/khonsu/khonsu-storage-level-*.tgz apache-arrow@21",
    "npx esbuild server.ts --bundle --platform=node --format=esm --external:classic-level --outfile=server.mjs",
    "npm install @duckdb/node-bindings",
    "rm -f packages-out/khonsu-testkit-*.tgz packages-out/khonsu-react-*.tgz",
    "npm install --prefix /opt/khonsu --omit=dev ./packages-out/*.tgz @duckdb/node-bindings@2.0.1-r.2",
    "ln -s /opt/khonsu/node_modules/.bin/khonsu /usr/local/bin/khonsu",
  ],
  "it needs PostgreSQL, and migrations.slow.test.ts loads a dump in its style": [
    "pg_dump --schema-only --no-privileges shop | khonsu sql",
  ],
  "tools/other-programs/flight.py installs these packages": [
    "pip install adbc-driver-flightsql adbc-driver-manager pyarrow",
  ],
  "they are scripts of a checkout, which CI or the tests of the demos and benchmarks run": [
    "npx -y pnpm@12 test",
    "npx -y pnpm@12 reference",
    "npx -y pnpm@12 demo",
    "npx -y pnpm@12 khonsu",
    "npx -y pnpm@12 bench SUITE",
  ],
  "they change the system as root, and need a running systemd": [
    "mkdir -p /opt/khonsu /etc/khonsu",
    "useradd --system --home-dir /var/lib/khonsu --shell /usr/sbin/nologin khonsu",
    "cp khonsu.yaml /etc/khonsu/",
    "install -o khonsu -m 0400 cluster.secret tokens.json /etc/khonsu/",
    "cp apps/node/deploy/khonsu.service /etc/systemd/system/",
    "systemctl daemon-reload",
    "systemctl enable --now khonsu",
  ],
  "they need a Docker engine": [
    "cd apps/node/deploy",
    "install -m 0600 /dev/null .env",
    'for name in SECRET TOKEN; do echo "KHONSU_$name=$(openssl rand -hex 32)" >> .env; done',
    "docker compose up --build --detach",
    "docker compose exec node-1 khonsu status",
  ],
  "they need stored jobs, with which jobs.slow.test.ts and life.installed.ts run them": [
    "khonsu jobs list [FUNCTION]",
    "khonsu jobs retry FUNCTION [ID...]",
    "khonsu jobs cancel FUNCTION ID...",
    "khonsu jobs pause [FUNCTION]",
    "khonsu jobs resume [FUNCTION]",
    "khonsu jobs resume",
  ],
  "they only name a program or an option": ["npx khonsu", "node --max-semi-space-size=64"],
};

/** The blocks that cli-doc.long.test.ts and tutorial.installed.ts run. */
const RUN_FROM_THE_PAGE: ReadonlyMap<string, RegExp> = new Map([
  ["docs/cli.md", /^```console\n.*?^```$/gms],
  ["docs/tutorial.md", /^```sh\n.*?^```$/gms],
]);

test("commands are found in blocks with any label of a shell, and in sentences", () => {
  const text =
    "Run `khonsu get\na` or `khonsu get`, not `get a`.\n```bash\nls \\\n  -l # all\n```\n```ts\nf()\n```";
  expect(commandsIn(text)).toEqual(["ls -l", "khonsu get a"]);
});

test("every command of the manual is run or has a reason, and no other is listed", () => {
  const restOf = (page: string) => textOf(page).replace(RUN_FROM_THE_PAGE.get(page) ?? "", "");
  const walked = Object.values(WALKS).flatMap((steps) => steps.flatMap(({ commands = [] }) => commands));
  const sorted = (commands: readonly string[]) => [...new Set(commands)].sort();
  expect(sorted([...walked, ...Object.values(NOT_HERE).flat()])).toEqual(
    sorted(PAGES.map(restOf).flatMap(commandsIn)),
  );
});
