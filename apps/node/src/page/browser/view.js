/**
 * Renders the whole page from the current state.
 *
 * @typedef {import("../../report/cluster-report.ts").ClusterReport} ClusterReport
 *
 * @typedef {object} Actions
 * @property {(shard: number | undefined) => void} select
 * @property {(isTroubledOnly: boolean) => void} filter
 * @property {() => void} togglePause
 *
 * @typedef {object} View
 * @property {ClusterReport} report
 * @property {string | undefined} problem why the last report is stale
 * @property {number} ageMs how old it is
 * @property {boolean} isPaused
 * @property {boolean} isTroubledOnly
 * @property {number | undefined} selected
 */
import { html } from "lit-html";
import { chart } from "./chart.js";
import { nodeColors } from "./colors.js";
import { conflicts } from "./conflicts.js";
import { duration, milliseconds, rate } from "./format.js";
import { navigation } from "./links.js";
import { ring } from "./ring.js";
import { badge, functionsTable, nodesTable, partitionTables, shardsTable, storedTables } from "./tables.js";
import { tiles } from "./tiles.js";

const LEVELS = { well: "good", weakened: "warn", stopped: "bad", unreachable: "bad" };
/** The report keeps the words that it was released with. */
const LABELS = { well: "healthy", weakened: "degraded", stopped: "stopped", unreachable: "unreachable" };

/**
 * @param {View} view
 * @param {Actions} actions
 */
export function page(view, actions) {
  const { report, selected } = view;
  const colorOf = nodeColors(report.nodes);
  return html`
    ${header(view, actions)}
    ${view.problem === undefined ? verdict(report) : html`<p class="banner bad" role="alert">${view.problem} What follows is ${duration(view.ageMs)} old.</p>`}
    ${tiles(report)}
    <div class="columns">
      <section class="card" aria-labelledby="ring-title">
        <h2 id="ring-title">Ring</h2>
        ${ring(report, colorOf, selected, actions.select)}
        <ul class="legend nodes" aria-hidden="true">
          ${report.nodes.map(({ node }) => html`<li>${badge(node, colorOf)} node ${node}</li>`)}
        </ul>
      </section>
      <div class="stack">
        <section class="card">${throughput(report)}</section>
        <section class="card">${latency(report)}</section>
      </div>
    </div>
    ${view.problem === undefined ? health(view, actions, colorOf) : ""}
    ${app(report, colorOf)}
    <section class="card" aria-labelledby="tables-title"><h2 id="tables-title">Largest tables</h2>${storedTables(report)}</section>
    ${report.partitions === undefined ? "" : html`<section class="card" aria-labelledby="partitions-title"><h2 id="partitions-title">Partitions</h2>${partitionTables(report)}</section>`}
    <section class="card" aria-labelledby="conflicts-title"><h2 id="conflicts-title">Refused attempts by kind</h2>${conflicts(report)}</section>
    <footer>
      As node ${report.seenBy} sees it. Khonsu ${report.version} · placement version ${report.placementVersion} ·
      ${report.prefixSeparator === null ? "whole keys are hashed" : html`keys are hashed up to <code>${report.prefixSeparator}</code>`} ·
      shard clocks ${clockText(report)} · <a href="/cluster.json">JSON</a> · <a href="/metrics">metrics</a>
    </footer>`;
}

/**
 * The state of the nodes and shards. Like the verdict, it is unknown while the node is unreachable.
 *
 * @param {View} view
 * @param {Actions} actions
 * @param {ReturnType<typeof nodeColors>} colorOf
 */
function health({ report, selected, isTroubledOnly }, actions, colorOf) {
  const troubled = report.shards.filter(({ troubles }) => troubles.length > 0).length;
  return html`
    <section class="card" aria-labelledby="nodes-title"><h2 id="nodes-title">Nodes</h2>${nodesTable(report, colorOf)}</section>
    <section class="card" aria-labelledby="shards-title">
      <div class="heading">
        <h2 id="shards-title">Shards</h2>
        <label><input type="checkbox" .checked=${isTroubledOnly} @change=${(/** @type {Event & { target: HTMLInputElement }} */ event) => actions.filter(event.target.checked)} />
          only those in trouble (${troubled})</label>
      </div>
      ${shardsTable(report, colorOf, isTroubledOnly, selected)}
    </section>`;
}

/**
 * The version of the app on each node, and the calls of its functions.
 *
 * @param {ClusterReport} report
 * @param {ReturnType<typeof nodeColors>} colorOf
 */
function app(report, colorOf) {
  const serving = report.nodes.filter(({ appVersion }) => appVersion !== undefined);
  if (serving.length === 0) return "";
  return html`<section class="card" aria-labelledby="functions-title">
    <h2 id="functions-title">Functions</h2>
    <ul class="legend" aria-label="Version of the app on each node">
      ${serving.map(({ appVersion, node }) => html`<li>${badge(node, colorOf)} version <code>${appVersion}</code></li>`)}
    </ul>
    ${functionsTable(report)}
  </section>`;
}

/** @param {ClusterReport} report */
function verdict({ verdict: { headline, level, points } }) {
  return html`<section class="banner verdict ${LEVELS[level]}" aria-labelledby="verdict-title">
    <h2 id="verdict-title">${headline}.</h2>
    <ul>${points.map((point) => html`<li>${point}</li>`)}</ul>
  </section>`;
}

/**
 * @param {View} view
 * @param {Actions} actions
 */
function header({ report, problem, isPaused }, { togglePause }) {
  const live =
    problem !== undefined ? ["bad", "no answer"] : isPaused ? ["none", "paused"] : ["good", "live"];
  const self = report.nodes.find(({ node }) => node === report.seenBy);
  const level = problem === undefined ? report.verdict.level : "unreachable";
  return html`<header>
    <img src="/page/icon.svg" alt="" width="40" height="40" />
    <div class="title">
      <h1>${report.cluster}</h1>
      <p title=${`cluster id ${report.clusterId}`}>seen by node ${report.seenBy}${self === undefined ? "" : html` at ${self.address} · up ${duration(self.upMs ?? 0)}`}</p>
    </div>
    ${navigation()}
    <div class="standing">
      <span class="pill ${LEVELS[level]}">${LABELS[level]}</span>
      <button type="button" class="pill ${live[0]}" aria-pressed=${isPaused ? "true" : "false"} @click=${togglePause} title=${isPaused ? "Resume" : "Pause"}>
        <i class="dot"></i>${live[1]}
      </button>
    </div>
  </header>`;
}

/** @param {ClusterReport} report */
function throughput({ history, now }) {
  return chart({
    title: "Throughput",
    now,
    format: (value) => `${rate(value)}/s`,
    lines: [
      {
        name: "commits",
        color: "var(--line-1)",
        isFilled: true,
        points: history.map(({ at, committedPerSecond }) => ({ at, value: committedPerSecond })),
      },
      {
        name: "refused",
        color: "var(--line-2)",
        points: history.map(({ at, refusedPerSecond }) => ({ at, value: refusedPerSecond })),
      },
    ],
  });
}

/** @param {ClusterReport} report */
function latency({ history, now }) {
  /** @param {"p50" | "p95" | "p99"} quantile */
  const points = (quantile) =>
    history.map(({ at, latencyMs }) => ({ at, value: latencyMs?.[quantile] ?? null }));
  return chart({
    title: "Latency of transactions",
    now,
    format: milliseconds,
    lines: [
      { name: "p50", color: "var(--line-1)", points: points("p50") },
      { name: "p95", color: "var(--line-3)", points: points("p95") },
      { name: "p99", color: "var(--line-2)", points: points("p99") },
    ],
  });
}

/** @param {ClusterReport} report */
function clockText({ clockAheadMs }) {
  if (clockAheadMs === null) return "unknown";
  return `${milliseconds(Math.abs(clockAheadMs))} ${clockAheadMs < 0 ? "behind" : "ahead"}`;
}
