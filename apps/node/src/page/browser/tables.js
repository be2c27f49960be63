/**
 * The tables of nodes, shards and stored tables. On a narrow screen each row becomes a block in which every
 * value has a label, so that nothing is cut off.
 *
 * @typedef {import("../../report/cluster-report.ts").ClusterReport} ClusterReport
 * @typedef {import("../../report/cluster-report.ts").NodeReport} NodeReport
 * @typedef {import("../../report/cluster-report.ts").ShardReport} ShardReport
 */
import { html } from "lit-html";
import { bytes, count, duration, milliseconds, percent, rate } from "./format.js";
import { dataLink } from "./links.js";

/** @type {Readonly<Record<NodeReport["standing"], readonly [level: string, text: string]>>} */
const NODE_STATES = {
  ready: ["good", "ready"],
  "not ready": ["warn", "not ready"],
  silent: ["bad", "unreachable"],
};

/**
 * @param {ClusterReport} report
 * @param {(node: number | null) => string} colorOf
 */
export function nodesTable({ nodes, seenBy }, colorOf) {
  return table("nodes", "Table of nodes", [
    ["Node"],
    ["State"],
    ["Address"],
    ["Zone"],
    ["Commits", "number"],
    ["Leads", "number"],
    ["Memory"],
    ["Disk"],
  ])(
    nodes.map((node) => {
      const { address, committedPerSecond, leads, memory, replicas, state, weight, zone } = node;
      return html`<tr role="row" class=${node.standing === "silent" ? "troubled" : ""}>
        <th role="rowheader" scope="row">${badge(node.node, colorOf)}${state === "active" ? "" : html` <span class="tag">${state}</span>`}</th>
        ${cell("State", stateOf(node), "wide")}
        ${cell("Address", node.node === seenBy ? html`${address} <span class="faint">this page</span>` : html`<a href=${`//${address}/`}>${address}</a>`, "long")}
        ${cell("Zone", html`${zone ?? "–"}${weight === 1 ? "" : html` <span class="faint">×${weight}</span>`}`, "long")}
        ${cell("Commits", committedPerSecond === null ? "–" : `${rate(committedPerSecond)}/s`, "number")}
        ${cell("Leads", html`${leads} <span class="faint">of ${replicas}</span>`, "number")}
        ${cell("Memory", memory === null ? "–" : meter(memory.residentBytes, memory.limitBytes))}
        ${cell("Disk", disk(node))}
      </tr>`;
    }),
  );
}

/** @param {NodeReport} node */
function stateOf({ standing, problems, queuedBytes, upMs }) {
  const [level, text] = NODE_STATES[standing];
  return html`<span class="state ${level}">${text}</span>${standing === "ready" && upMs !== null ? html` <span class="faint">for ${duration(upMs)}</span>` : ""}
    ${queuedBytes > 65_536 ? html`<span class="reason">${bytes(queuedBytes)} waiting for it</span>` : ""}
    ${problems.map((problem) => html`<span class="reason">${problem}</span>`)}`;
}

/** @param {NodeReport} node */
function disk({ storage }) {
  if (storage === null || storage.usedBytes === null) return "–";
  const { freeBytes, sizeBytes, usedBytes } = storage;
  if (freeBytes === null || sizeBytes === null) return bytes(usedBytes);
  const share = sizeBytes === 0 ? 1 : 1 - freeBytes / sizeBytes;
  return html`${bytes(usedBytes)} <span class=${share > 0.95 ? "bad" : share > 0.85 ? "warn" : "faint"}>${bytes(freeBytes)} free</span>`;
}

/**
 * @param {number} used
 * @param {number} limit
 */
function meter(used, limit) {
  const share = used / limit;
  return html`${bytes(used)} <span class=${share > 0.9 ? "bad" : share > 0.75 ? "warn" : "faint"}>${percent(share)}</span>`;
}

/**
 * @param {ClusterReport} report
 * @param {(node: number | null) => string} colorOf
 * @param {boolean} isTroubledOnly
 * @param {number | undefined} selected
 */
export function shardsTable({ shards }, colorOf, isTroubledOnly, selected) {
  const shown = isTroubledOnly ? shards.filter(({ troubles }) => troubles.length > 0) : shards;
  if (shown.length === 0) return html`<p class="empty">Every shard is healthy.</p>`;
  return table("shards", "Table of shards", [
    ["Shard"],
    ["State"],
    ["Leader"],
    ["Replicas"],
    ["May fail", "number"],
    ["Applied", "number"],
    ["Lag", "number"],
    ["In doubt", "number"],
  ])(shown.map((shard) => shardRow(shard, colorOf, shard.shard === selected)));
}

/**
 * @param {ShardReport} shard
 * @param {(node: number | null) => string} colorOf
 * @param {boolean} isSelected
 */
function shardRow(
  { applied, inDoubt, lag, leader, replicas, shard, spare, troubles, voting },
  colorOf,
  isSelected,
) {
  const level = leader === null ? "bad" : "warn";
  return html`<tr role="row" class=${isSelected ? "selected" : ""}>
    <th role="rowheader" scope="row"><span class="narrow-only">Shard </span>${shard}</th>
    ${cell("State", troubles.length === 0 ? html`<span class="state good">healthy</span>` : html`<span class="state ${level}">${troubles.join(", ")}</span>`, "wide")}
    ${cell("Leader", leader === null ? html`<span class="bad">none</span>` : badge(leader, colorOf))}
    ${cell(
      "Replicas",
      replicas.map(
        (node) =>
          html`<span class=${voting.includes(node) ? "" : "absent"}>${badge(node, colorOf, node !== leader)}</span>`,
      ),
    )}
    ${cell("May fail", spare < 0 ? html`<span class="bad">stopped</span>` : String(spare), "number")}
    ${cell("Applied", applied === null ? "–" : count(applied), "number")}
    ${cell("Lag", lag === null ? "–" : count(lag), lag !== null && lag > 100 ? "number warn" : "number")}
    ${cell("In doubt", count(inDoubt), "number")}
  </tr>`;
}

/** @param {ClusterReport} report */
export function storedTables({ tables = [] }) {
  if (tables.length === 0) return html`<p class="empty">There are no tables yet.</p>`;
  return table("stored", "Table of the largest tables", [
    ["Name"],
    ["Rows", "number"],
    ["Size", "number"],
    ["Primary key"],
    ["Indexes"],
    ["Shard", "number"],
  ])(
    tables.map(
      (each) => html`<tr role="row">
        <th role="rowheader" scope="row"><a href=${dataLink("rows", { table: each.name })}>${each.name}</a></th>
        ${cell("Rows", count(each.rows), "number")}
        ${cell("Size", bytes(each.bytes), "number")}
        ${cell("Primary key", each.primaryKey.join(", ") || "–", "long")}
        ${cell("Indexes", each.indexes.join(", ") || "–", "long")}
        ${cell("Shard", each.partitions === undefined ? String(each.shard) : html`<a href="#partitions-title">${each.partitions} partitions</a>`, "number")}
      </tr>`,
    ),
  );
}

/**
 * One list for each partitioned table, which the user opens.
 *
 * @param {ClusterReport} report
 */
export function partitionTables({ partitions = [] }) {
  return [...new Set(partitions.map((each) => each.table))].map((name) => {
    const own = partitions.filter((each) => each.table === name);
    const { count: total = 0, isCopy = false } = own[0] ?? {};
    const shards = new Set(own.map(({ shard }) => shard)).size;
    const rows = Array.from({ length: total }, (_, number) => {
      const found = own.find((each) => each.number === number);
      return html`<tr role="row">
        <th role="rowheader" scope="row"><span class="narrow-only">Partition </span>${number}</th>
        ${cell("Shard", found === undefined ? html`<span class="bad">not reported</span>` : String(found.shard), "number")}
        ${cell("Rows", found === undefined ? "–" : count(found.rows), "number")}
        ${cell("Size", found === undefined ? "–" : bytes(found.bytes), "number")}
      </tr>`;
    });
    return html`<details class="partitions">
      <summary>${name} <span class="faint">${total} ${isCopy ? "copies" : "partitions"} in ${shards} ${shards === 1 ? "shard" : "shards"}</span>${own.length < total ? html` <span class="bad">${total - own.length} not reported</span>` : ""}</summary>
      ${table("stored", `Table of the partitions of ${name}`, [["Partition"], ["Shard", "number"], ["Rows", "number"], ["Size", "number"]])(rows)}
    </details>`;
  });
}

/** @param {ClusterReport} report */
export function functionsTable({ functions = [] }) {
  if (functions.length === 0) return html`<p class="empty">No function has been called yet.</p>`;
  const numbers = ["Calls", "Rate", "App errors", "Other errors", "p50", "p99", "Subscription runs"];
  return table("functions", "Table of functions", [
    ["Name"],
    ...numbers.map((title) => /** @type {const} */ ([title, "number"])),
  ])(
    functions.map(
      (each) => html`<tr role="row">
        <th role="rowheader" scope="row">${each.name ? html`<a href=${dataLink("log", { function: each.name })}>${each.name}</a>` : html`<span class="faint">unknown names</span>`}</th>
        ${cell("Calls", count(each.calls), "number")}
        ${cell("Rate", `${rate(each.callsPerSecond)}/s`, "number")}
        ${cell("App errors", count(each.appErrors), "number")}
        ${cell("Other errors", count(each.failures), each.failures > 0 ? "number warn" : "number")}
        ${cell("p50", milliseconds(each.latencyMs?.p50), "number")}
        ${cell("p99", milliseconds(each.latencyMs?.p99), "number")}
        ${cell("Subscription runs", count(each.subscriptionRuns ?? 0), "number")}
      </tr>`,
    ),
  );
}

/**
 * A table whose roles are explicit, so that screen readers recognise it in every layout.
 *
 * @param {string} name
 * @param {string} label
 * @param {readonly (readonly [title: unknown, kind?: string])[]} columns
 * @returns {(rows: unknown) => unknown}
 */
export function table(name, label, columns) {
  return (rows) => html`<div class="scroll" tabindex="0" role="region" aria-label=${label}>
    <table role="table" class=${name}>
      <thead role="rowgroup"><tr role="row">${columns.map(([title, kind = ""]) => html`<th role="columnheader" scope="col" class=${kind}>${title}</th>`)}</tr></thead>
      <tbody role="rowgroup">${rows}</tbody>
    </table>
  </div>`;
}

/**
 * @param {string} label what the value is, for a row without a head
 * @param {unknown} content
 * @param {string} [kind]
 */
export function cell(label, content, kind = "") {
  return html`<td role="cell" class=${kind} data-label=${label}><div>${content}</div></td>`;
}

/**
 * @param {number} node
 * @param {(node: number | null) => string} colorOf
 * @param {boolean} [isHollow]
 */
export function badge(node, colorOf, isHollow = false) {
  return html`<span class=${isHollow ? "badge hollow" : "badge"} style=${`--color:${colorOf(node)}`}>${node}</span>`;
}
