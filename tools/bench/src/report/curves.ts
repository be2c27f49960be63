/** Draws throughput against latency as an SVG, with one panel for the median and one for the tail. */
import { LineChart } from "echarts/charts";
import { LegendComponent } from "echarts/components";
import { use } from "echarts/core";
import { count, heading, OURS, PEER, render, WIDTH } from "./chart.ts";
import type { Provenance } from "./provenance.ts";
import type { Curves } from "./row.ts";

use([LineChart, LegendComponent]);

const HEIGHT = 500;
const PANELS = [
  { figure: "p50_us", name: "median, ms" },
  { figure: "p99_us", name: "99th percentile, ms" },
] as const;
/** Khonsu is the first subject. */
const COLORS = [OURS, "#4d5a66", PEER];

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
  return render(options, HEIGHT, title);
}
