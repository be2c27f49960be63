/**
 * The files in `deploy/` match the node: the dashboard uses existing metrics, and the configuration is valid.
 */
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readSecret } from "../src/node/config/cluster-secret.ts";
import { loadConfig } from "../src/node/config/load.ts";
import { NodeMetrics } from "../src/node/metrics/node-metrics.ts";
import { checkExposure } from "../src/node/security/exposure.ts";
import { sampleStatus } from "./page/sample-status.ts";

const pathOf = (name: string) => fileURLToPath(new URL(`../deploy/${name}`, import.meta.url));
const textOf = (name: string) => readFileSync(pathOf(name), "utf8");

interface Dashboard {
  readonly panels: readonly {
    readonly title: string;
    readonly targets: readonly { readonly expr: string }[];
  }[];
}

test("the dashboard queries metrics and labels that a node serves", async () => {
  const metrics = new NodeMetrics(1, () => sampleStatus(300), true);
  metrics.onCommit("committed", 1);
  metrics.onCommit("write-write", 1);
  metrics.onValidation(true);
  metrics.onSync(1);
  const served = new Map<string, Set<string>>();
  for (const [, name, labels = ""] of (await metrics.text()).matchAll(/^(\w+)(?:\{(.*)\})? /gm)) {
    const known = served.get(name!) ?? new Set(["job"]);
    for (const [, label] of labels.matchAll(/(\w+)="/g)) known.add(label!);
    served.set(name!, known);
  }
  const { panels }: Dashboard = JSON.parse(textOf("grafana-dashboard.json"));
  const asked = new Set<string>();
  for (const { targets, title } of panels) {
    for (const { expr } of targets) {
      const selections = [...expr.matchAll(/((?:khonsu|process|nodejs)_\w+)(?:\{([^}]*)\})?/g)];
      expect([title, selections.length > 0]).toEqual([title, true]);
      for (const [, name, labels = ""] of selections) {
        asked.add(name!);
        for (const [, label] of labels.matchAll(/(\w+)(?:=~?|!=)"/g))
          expect([title, name, label, served.get(name!)?.has(label!)]).toEqual([title, name, label, true]);
      }
    }
  }
  // The dashboard shows every metric of Khonsu, except the parts of histograms other than their buckets.
  const isLeftOut = /_(sum|count)$/;
  const own = [...served.keys()].filter((name) => name.startsWith("khonsu_") && !isLeftOut.test(name));
  expect(own.filter((name) => !asked.has(name))).toEqual([]);
});

test("each container of compose.yaml has a configuration, and an address at which the others look for it", async () => {
  const { configs, services, volumes } = parse(textOf("compose.yaml"), { merge: true });
  const names = Object.keys(services);
  for (const [index, name] of names.entries()) {
    const { environment, stop_grace_period: grace, volumes: mounts } = services[name];
    // Compose takes it from the file .env, and refuses to start without it.
    expect(environment.KHONSU_SECRET).toMatch(/^\$\{KHONSU_SECRET:\?.+\}$/);
    const config = await loadConfig({
      file: pathOf("khonsu.yaml"),
      environment: { ...environment, KHONSU_SECRET: "0123456789abcdef" },
    });
    expect(config.node).toBe(index + 1);
    await checkExposure({ ...config, listen: { host: "0.0.0.0" } }, await readSecret(config));
    expect(services[name].configs).toEqual([
      { source: "tokens", target: `/etc/khonsu/${basename(config.tokens!)}` },
    ]);
    expect(config.bootstrap?.[index]).toEqual({ node: index + 1, address: `${name}:50052` });
    expect(Number.parseInt(grace, 10) * 1000).toBeGreaterThan(config.timing.shutdownMs);
    expect(mounts).toContain(`data-${index + 1}:${config.data}`);
  }
  expect(JSON.parse(configs.tokens.content).tokens).toHaveLength(1);
  expect(Object.keys(volumes)).toHaveLength(names.length);
});

test("the image and the unit start the node alike, with valid settings", async () => {
  const image = textOf("Dockerfile");
  const unit = textOf("khonsu.service");
  const start = "khonsu serve --config /etc/khonsu/khonsu.yaml";
  expect(unit).toContain(`ExecStart=/usr/local/bin/${start}\n`);
  const [entry, command] = ["ENTRYPOINT", "CMD"].map(
    (word) => image.match(new RegExp(`^${word} (.*)$`, "m"))?.[1],
  );
  expect([...JSON.parse(entry!), ...JSON.parse(command!)].join(" ")).toBe(start);
  const environment = Object.fromEntries(
    [...image.matchAll(/(KHONSU_\w+)=(\S+)/g)].map(([, name, value]) => [name, value]),
  );
  const config = await loadConfig({
    file: pathOf("khonsu.yaml"),
    environment: { ...environment, KHONSU_NODE: "1" },
  });
  expect(config).toMatchObject({ data: "/var/lib/khonsu", listen: { host: "0.0.0.0", port: 50052 } });
});

test("the image and the instructions for systemd install the DuckDB that SQL is tested with", () => {
  const { devDependencies } = JSON.parse(textOf("../../../packages/sql/package.json"));
  const engine = `@duckdb/node-bindings@${devDependencies["@duckdb/node-bindings"]}`;
  for (const name of ["Dockerfile", "../../../docs/deploying-nodes.md"])
    expect(/npm install .*/.exec(textOf(name))?.[0]).toContain(engine);
});

test("the unit lets a node list its interfaces, and survive a refused system call", () => {
  const unit = textOf("khonsu.service");
  expect(unit).toMatch(/^RestrictAddressFamilies=.*\bAF_NETLINK\b/m);
  expect(unit).toMatch(/^SystemCallErrorNumber=EPERM$/m);
});
