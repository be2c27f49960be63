/**
 * Polls the node once per second for its cluster report, and shows it. While the page is hidden, it does
 * not poll. If the node does not respond, the last report is kept and marked as stale.
 *
 * @typedef {import("../../report/cluster-report.ts").ClusterReport} ClusterReport
 */
import { render } from "lit-html";
import { duration } from "./format.js";
import { page } from "./view.js";

const PERIOD_MS = 1000;
const TIMEOUT_MS = 5000;

const app = /** @type {HTMLElement} */ (document.querySelector("#app"));
const announcer = /** @type {HTMLElement} */ (document.querySelector("#announcer"));
const state = {
  /** @type {ClusterReport | undefined} */
  report: undefined,
  /** @type {string | undefined} */
  problem: undefined,
  respondedAt: performance.now(),
  isPaused: false,
  isTroubledOnly: false,
  /** @type {number | undefined} */
  selected: undefined,
};

const actions = {
  /** @param {number | undefined} shard */
  select: (shard) => show({ selected: shard }),
  /** @param {boolean} isTroubledOnly */
  filter: (isTroubledOnly) => show({ isTroubledOnly }),
  togglePause: () => show({ isPaused: !state.isPaused }),
};

/** @param {Partial<typeof state>} change */
function show(change = {}) {
  Object.assign(state, change);
  const { report, ...rest } = state;
  if (report === undefined) {
    if (state.problem !== undefined)
      /** @type {HTMLElement} */ (app.querySelector(".waiting")).textContent = state.problem;
    return;
  }
  if (app.ariaBusy === "true") {
    app.replaceChildren();
    app.ariaBusy = "false";
  }
  const mark = report.verdict.level === "well" && state.problem === undefined ? "" : "⚠ ";
  document.title = `${mark}${report.cluster} · node ${report.seenBy}`;
  render(page({ report, ageMs: performance.now() - state.respondedAt, ...rest }, actions), app);
}

/** @returns {Promise<ClusterReport>} */
async function fetchReport() {
  const response = await fetch("/cluster.json", {
    cache: "no-store",
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`it answered ${response.status} ${response.statusText}`);
  const report = await response.json();
  if (report.format !== 1) throw new Error(`its answer has format ${report.format}, this page knows 1`);
  return report;
}

async function refresh() {
  if (state.isPaused || document.hidden) return;
  try {
    const report = await fetchReport();
    announce(undefined, report.verdict.headline);
    show({ report, problem: undefined, respondedAt: performance.now() });
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    const problem = `The node does not answer: ${reason}.`;
    announce(problem, undefined);
    show({ problem });
  }
}

/**
 * Announces changes to screen readers: the node is lost or back, or the state of the cluster is different.
 * Not every update is announced.
 *
 * @param {string | undefined} problem
 * @param {string | undefined} headline
 */
function announce(problem, headline) {
  if ((problem === undefined) !== (state.problem === undefined))
    announcer.textContent =
      problem ?? `The node answers again, after ${duration(performance.now() - state.respondedAt)}.`;
  else if (headline !== undefined && state.report !== undefined && headline !== state.report.verdict.headline)
    announcer.textContent = `${headline}.`;
}

async function run() {
  for (;;) {
    await refresh();
    await new Promise((resolve) => setTimeout(resolve, PERIOD_MS));
  }
}

document.addEventListener("visibilitychange", refresh);
run();
