/**
 * The telemetry of a running node: metrics that follow Prometheus' conventions, and log lines that name one
 * node.
 */
import type { PeerEvent } from "@khonsu/transport-connect/internal";
import { pino } from "pino";
import { expect, test } from "vitest";
import { NodeMetrics } from "../src/node/metrics/node-metrics.ts";
import { Telemetry } from "../src/node/metrics/telemetry.ts";
import { sampleStatus } from "./page/sample-status.ts";

test("a value that only increases is a counter, under its _total name and under the older one", async () => {
  let reads = 0;
  const read = () => {
    reads++;
    return sampleStatus(300);
  };
  const metrics = new NodeMetrics(1, read, false);
  metrics.onCommit("committed", 3);
  const text = await metrics.text();
  const types = new Map([...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)].map(([, name, type]) => [name!, type!]));
  for (const [name, type] of types)
    if (name.endsWith("_total")) expect([name, type]).toEqual([name, "counter"]);
  expect(text).toContain('khonsu_shard_applied_total{shard="0",node="1"} 148000');
  expect(text).toContain('khonsu_shard_turns_total{shard="0",result="granted",node="1"} 0');
  expect(text).toContain('khonsu_commits_total{result="committed",node="1"} 1');
  expect(types.get("khonsu_shard_lag")).toBe("gauge");
  // A second scrape returns the same text, and each scrape reads the status once.
  expect(await metrics.text()).toBe(text);
  expect(reads).toBe(2);
});

test("each line of the log has one `node`, the one that writes it", () => {
  const lines: string[] = [];
  const log = pino({ base: { cluster: "c", node: 1 } }, { write: (line: string) => void lines.push(line) });
  const telemetry = new Telemetry(
    1,
    log,
    () => 0,
    () => sampleStatus(0),
    false,
  );
  const events: PeerEvent[] = [
    { kind: "up", node: 2, dialledBy: 1, protocol: 1, knowsSecret: true },
    { kind: "down", node: 2, code: "KHONSU_PEER_UNREACHABLE", message: "gone" },
    { kind: "down", node: 2, code: "KHONSU_PROTOCOL_VERSION", message: "too old" },
    { kind: "refused", remote: "127.0.0.1:1", code: "KHONSU_PEER_UNAUTHENTICATED", message: "no" },
    { kind: "handler-failed", node: 2, error: new Error("broken") },
  ];
  for (const event of events) telemetry.onPeerEvent(event);
  expect(lines).toHaveLength(events.length);
  for (const line of lines) expect([line.match(/"node":/g)!.length, JSON.parse(line).node]).toEqual([1, 1]);
  expect(JSON.parse(lines[0]!)).toMatchObject({ peer: 2, dialledBy: 1 });
});
