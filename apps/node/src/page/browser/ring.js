/**
 * Draws the shards as a ring. The outer band has the colour of each shard's leader, and the inner bands have
 * those of the other replicas. Shards without a leader and replicas that do not take part are hatched. The
 * table of shards has the same information as text.
 *
 * @typedef {import("../../report/cluster-report.ts").ClusterReport} ClusterReport
 * @typedef {import("../../report/cluster-report.ts").ShardReport} ShardReport
 */
import { html, svg } from "lit-html";
import { plural } from "./format.js";

const SIZE = 320;
const CENTRE = SIZE / 2;
const OUTER = 156;
const LEADER_BAND = 26;
const REPLICA_BAND = 9;
const BAND_GAP = 3;

/**
 * @param {ClusterReport} report
 * @param {(node: number | null) => string} colorOf
 * @param {number | undefined} selected
 * @param {(shard: number | undefined) => void} select
 */
export function ring({ shards, nodes }, colorOf, selected, select) {
  const leaderless = shards.filter(({ leader }) => leader === null).length;
  const unreachable = nodes.filter(({ standing }) => standing === "silent").length;
  const on = `${plural(nodes.length, "node")}${unreachable > 0 ? `, ${unreachable} unreachable` : ""}`;
  const summary = `${plural(shards.length, "shard")} on ${on}${leaderless > 0 ? `, ${leaderless} without a leader` : ""}`;
  const shown = shards.find(({ shard }) => shard === selected);
  return html`<div class="ring" @pointerleave=${() => select(undefined)}>
    <svg viewBox="0 0 ${SIZE} ${SIZE}" role="img" aria-label=${`Ring: ${summary}.`}>
      <defs>
        <pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
          <rect width="6" height="6" class="hatch-ground" />
          <line x1="0" y1="0" x2="0" y2="6" class="hatch-line" />
        </pattern>
      </defs>
      ${shards.map((shard, i) => drawShard(shard, i, shards.length, colorOf, selected === shard.shard, select))}
    </svg>
    <div class="hub" aria-hidden="true">
      ${
        shown === undefined
          ? html`<b>${shards.length}</b><span>${shards.length === 1 ? "shard" : "shards"}</span><span>${on}</span>`
          : html`<span>shard</span><b>${shown.shard}</b>
              <span>${shown.leader === null ? "no leader" : `led by node ${shown.leader}`}</span>
              <span>on ${shown.replicas.join(", ")}</span>`
      }
    </div>
  </div>`;
}

/**
 * @param {ShardReport} report
 * @param {number} index
 * @param {number} count
 * @param {(node: number | null) => string} colorOf
 * @param {boolean} isSelected
 * @param {(shard: number | undefined) => void} select
 */
function drawShard(report, index, count, colorOf, isSelected, select) {
  const { shard, leader, replicas, voting } = report;
  const gap = count > 1 ? Math.min(0.02, 1.2 / count) : 0;
  const from = (index / count) * 2 * Math.PI + gap;
  const to = ((index + 1) / count) * 2 * Math.PI - gap;
  const fill = leader === null ? "url(#hatch)" : colorOf(leader);
  const others = replicas.filter((node) => node !== leader);
  let radius = OUTER - LEADER_BAND - BAND_GAP;
  return svg`<g class=${isSelected ? "arc selected" : "arc"} @pointerenter=${() => select(shard)} @click=${() => select(shard)}>
    <path d=${band(OUTER, OUTER - LEADER_BAND, from, to)} style=${`fill:${fill}`} />
    ${others.map((node) => {
      const path = band(radius, radius - REPLICA_BAND, from, to);
      radius -= REPLICA_BAND + BAND_GAP;
      return svg`<path class="replica" d=${path} style=${`fill:${voting.includes(node) ? colorOf(node) : "url(#hatch)"}`} />`;
    })}
    <title>${`Shard ${shard}: ${leader === null ? "no leader" : `led by node ${leader}`}; replicas on ${replicas.join(", ")}`}</title>
  </g>`;
}

/**
 * A piece of a ring, clockwise from the top.
 *
 * @param {number} outer
 * @param {number} inner
 * @param {number} from
 * @param {number} to
 * @returns {string}
 */
function band(outer, inner, from, to) {
  /** @param {number} radius @param {number} angle */
  const at = (radius, angle) =>
    `${(CENTRE + radius * Math.sin(angle)).toFixed(2)} ${(CENTRE - radius * Math.cos(angle)).toFixed(2)}`;
  if (to - from > 2 * Math.PI - 0.001) {
    // A full circle is drawn as two halves, because an arc cannot end where it begins.
    return `${band(outer, inner, 0, Math.PI)}${band(outer, inner, Math.PI, 2 * Math.PI)}`;
  }
  const large = to - from > Math.PI ? 1 : 0;
  return `M${at(outer, from)}A${outer} ${outer} 0 ${large} 1 ${at(outer, to)}L${at(inner, to)}A${inner} ${inner} 0 ${large} 0 ${at(inner, from)}Z`;
}
