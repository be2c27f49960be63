/**
 * Draws a suite's rows as an SVG: one panel per case, one bar per subject, on a single logarithmic scale.
 * Apache ECharts writes the SVG as text, without a browser. Bars of other products are grey, so that Khonsu's
 * stand out.
 */
import { BarChart } from "echarts/charts";
import { GridComponent, MarkLineComponent, TitleComponent } from "echarts/components";
import { type EChartsCoreOption, init, use } from "echarts/core";
import { SVGRenderer } from "echarts/renderers";
import type { Provenance } from "./provenance.ts";
import type { MeasuredRow, Overview } from "./row.ts";

use([BarChart, GridComponent, MarkLineComponent, TitleComponent, SVGRenderer]);

export const WIDTH = 960;
const LEFT = 330;
const RIGHT = 240;
const TOP = 84;
const BAR = 22;
const PANEL_HEAD = 34;
export const OURS = "#c8782a";
export const PEER = "#8f979e";

interface Panel {
  readonly name: string;
  readonly rows: readonly MeasuredRow[];
  readonly top: number;
  readonly height: number;
}

/** @returns an SVG document; equal rows give equal documents */
export function chartOf(suite: string, rows: readonly MeasuredRow[], from: Provenance): string {
  const panels = panelsOf(rows);
  const last = panels.at(-1);
  const height = (last === undefined ? TOP : last.top + last.height) + 20;
  return render(optionsOf(suite, panels, from), height, `${suite}: operations per second`);
}

/** One bar for each ratio, on a linear scale, with a line at the peer's speed. */
export function overviewOf({ title, rows }: Overview, from: Provenance): string {
  const options = {
    title: heading(title, from),
    grid: { left: LEFT, right: RIGHT / 2, top: TOP, height: rows.length * BAR },
    xAxis: { type: "value", show: false },
    yAxis: { type: "category", inverse: true, axisTick: { show: false }, data: rows.map((row) => row.case) },
    series: {
      type: "bar",
      barWidth: 13,
      color: OURS,
      data: rows.map(({ ratio_to_khonsu: value }) => ({
        value,
        label: { show: true, position: "right", formatter: `${value.toFixed(1)} ×` },
      })),
      markLine: {
        symbol: "none",
        lineStyle: { color: "#333333" },
        label: { formatter: "equally fast" },
        data: [{ xAxis: 1 }],
      },
    },
  };
  return render(options, TOP + (rows.length + 2) * BAR, title);
}

export function render(options: EChartsCoreOption, height: number, title: string): string {
  const chart = init(null, null, { renderer: "svg", ssr: true, width: WIDTH, height });
  try {
    chart.setOption({ animation: false, backgroundColor: "#ffffff", ...options });
    return titled(chart.renderToSVGString(), title);
  } finally {
    chart.dispose();
  }
}

function panelsOf(rows: readonly MeasuredRow[]): Panel[] {
  const names = [...new Set(rows.map((row) => row.case))];
  let top = TOP;
  return names.map((name) => {
    const own = rows.filter((row) => row.case === name);
    const panel = { name, rows: own, top: top + PANEL_HEAD, height: own.length * BAR };
    top = panel.top + panel.height + 8;
    return panel;
  });
}

function optionsOf(suite: string, panels: readonly Panel[], from: Provenance): EChartsCoreOption {
  const rates = panels.flatMap(({ rows }) => rows.map((row) => row.ops_per_s)).filter((rate) => rate > 0);
  const min = 10 ** (Math.floor(Math.log10(Math.min(...rates))) - 1);
  const max = 10 ** Math.ceil(Math.log10(Math.max(...rates)));
  return {
    title: [heading(`${suite}: operations per second, logarithmic`, from), ...panels.map(panelTitle)],
    grid: panels.map(({ top, height }) => ({ left: LEFT, right: RIGHT, top, height })),
    // Without a start value, bars begin at 1, and values below 1 grow to the left.
    xAxis: panels.map((_, gridIndex) => ({
      type: "log",
      gridIndex,
      min,
      max,
      startValue: min,
      show: false,
    })),
    yAxis: panels.map(({ rows }, gridIndex) => ({
      type: "category",
      gridIndex,
      inverse: true,
      axisTick: { show: false },
      axisLine: { onZero: false },
      axisLabel: { fontSize: 12, width: LEFT - 20, overflow: "truncate" },
      data: rows.map((row) => row.subject),
    })),
    series: panels.map(bars),
  };
}

function panelTitle({ name, top }: Panel) {
  return { text: name, left: 16, top: top - 24, textStyle: { fontSize: 13 } };
}

function bars({ rows }: Panel, index: number) {
  return {
    type: "bar",
    xAxisIndex: index,
    yAxisIndex: index,
    barWidth: 13,
    data: rows.map((row) => ({
      value: Math.max(row.ops_per_s, Number.MIN_VALUE),
      itemStyle: { color: row.subject.startsWith("khonsu") ? OURS : PEER },
      label: { show: true, position: "right", fontSize: 11, formatter: labelOf(row) },
    })),
  };
}

function labelOf(row: MeasuredRow): string {
  return `${count(row.ops_per_s)}/s   p50 ${duration(row.p50_us)}   p99 ${duration(row.p99_us)}`;
}

function duration(microseconds: number): string {
  return microseconds < 10_000 ? `${count(microseconds)} µs` : `${count(microseconds / 1000)} ms`;
}

export function count(value: number): string {
  if (value >= 100) return Math.round(value).toLocaleString("en-US");
  return Number(value.toPrecision(3)).toString();
}

/**
 * The common parts of all charts: a heading that states where the figures come from, and SVG text that does
 * not vary between runs.
 */
export function heading(text: string, { command, machine, versions, date, load }: Provenance) {
  const subtext = `${command} · ${date} · ${machine} · ${load.text}\n${versions.join(" · ")}`;
  return {
    text,
    subtext,
    left: 16,
    top: 10,
    textStyle: { fontSize: 16 },
    subtextStyle: { fontSize: 11, lineHeight: 15 },
  };
}

/** Adds a title to the document for screen readers. */
function titled(svg: string, title: string): string {
  return `${withoutStyles(svg).replace(">", `><title>${title}</title>`)}\n`;
}

/**
 * ECharts numbers its elements across all charts of a process and adds rules for hovering. A static picture
 * needs neither.
 */
function withoutStyles(svg: string): string {
  return svg
    .replace(/<style\b[\s\S]*?<\/style>/g, "")
    .replace(/ class="zr[^"]*"/g, "")
    .replace(/ ecmeta_\w+="[^"]*"/g, "")
    .replace(/zr\d+-c(\d+)/g, "clip$1");
}
