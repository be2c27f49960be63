/** Draws throughput against latency as an SVG, with one panel for the median and one for the tail. */
import { LineChart } from "echarts/charts";
import { GridComponent, LegendComponent, TitleComponent } from "echarts/components";
import { type EChartsCoreOption, init, use } from "echarts/core";
import { SVGRenderer } from "echarts/renderers";
import { count } from "./count.ts";
import type { Provenance } from "./provenance.ts";
import type { Curves } from "./row.ts";

use([LineChart, GridComponent, LegendComponent, TitleComponent, SVGRenderer]);

const [WIDTH, HEIGHT] = [960, 500];
const PANELS = [
  { figure: "p50_us", name: "median, ms" },
  { figure: "p99_us", name: "99th percentile, ms" },
] as const;
/** Khonsu is the first subject. */
const COLORS = ["#c8782a", "#4d5a66", "#8f979e"];

/** @returns an SVG document; equal points give equal documents */
export function curvesOf({ title, points }: Curves, from: Provenance): string {
  const subjects = [...new Set(points.map(({ subject }) => subject))];
  const half = WIDTH / 2;
  const options = {
    title: heading(title, from),
    legend: { bottom: 8 },
    grid: PANELS.map((_, index) => ({ left: index * half + 70, width: half - 100, top: 110, bottom: 90 })),
    xAxis: PANELS.map((_, gridIndex) => ({
      type: "value",
      gridIndex,
      name: "transactions per second",
      nameLocation: "middle",
      nameGap: 28,
      axisLine: { onZero: false },
    })),
    yAxis: PANELS.map(({ name }, gridIndex) => ({
      type: "log",
      gridIndex,
      name,
      axisLabel: { formatter: count },
    })),
    series: PANELS.flatMap(({ figure }, panel) =>
      subjects.map((name, index) => ({
        type: "line",
        name,
        xAxisIndex: panel,
        yAxisIndex: panel,
        color: COLORS[index % COLORS.length],
        symbol: "circle",
        symbolSize: 6,
        label: { show: true, position: "right", fontSize: 10, color: "inherit", formatter: "{b}" },
        data: points
          .filter(({ subject }) => subject === name)
          .map((point) => ({ name: point.label, value: [point.ops_per_s, point[figure] / 1000] })),
      })),
    ),
  };
  return render(options, title);
}

function render(options: EChartsCoreOption, title: string): string {
  const chart = init(null, null, { renderer: "svg", ssr: true, width: WIDTH, height: HEIGHT });
  try {
    chart.setOption({ animation: false, backgroundColor: "#ffffff", ...options });
    return titled(chart.renderToSVGString(), title);
  } finally {
    chart.dispose();
  }
}

/** It states where the figures come from. */
function heading(text: string, { command, machine, versions, date, load }: Provenance) {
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
