/** The time of one operation and the memory when one dimension of a store with tables grows tenfold. */
import { rounded } from "../report/count.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import { compareScenarios, type ScenarioCase } from "../tables/compare-scenarios.ts";
import { DIMENSIONS } from "../tables/dimensions.ts";
import type { SuiteOptions } from "./suite.ts";

const FACTOR = 10;

/** @param scale the factor for all sizes */
export function scalingCases(scale: number, operations = 10_000): ScenarioCase[] {
  return Object.entries(DIMENSIONS).map(([dimension, { size, unit }]) => ({
    name: dimension,
    operations,
    subjects: [1, FACTOR].map((factor) => {
      const scaled = factor * Math.ceil(size * scale);
      return {
        name: `${scaled.toLocaleString("en-US")} ${unit}`,
        spec: { suite: "scaling", dimension, size: scaled, scale },
      };
    }),
  }));
}

export async function scaling({ quick, progress }: SuiteOptions): Promise<SuiteResult> {
  const options = { suite: "scaling", rounds: quick ? 3 : 7, progress };
  const measured: MeasuredRow[] = [];
  const details: Detail[] = [];
  for (const each of scalingCases(quick ? 0.1 : 1)) {
    const { rows, bytes } = await compareScenarios(each, options);
    const [small, large] = rows;
    measured.push(...rows);
    details.push({
      dimension: each.name,
      "µs at 1×": rounded(small!.p50_us),
      "µs at 10×": rounded(large!.p50_us),
      "time ratio": rounded(large!.ratio_to_khonsu),
      "MiB at 1×": rounded(bytes[0]! / 2 ** 20),
      "MiB at 10×": rounded(bytes[1]! / 2 ** 20),
      "memory ratio": rounded(bytes[1]! / bytes[0]! / (DIMENSIONS[each.name]!.addsData ? FACTOR : 1)),
    });
  }
  return {
    rows: measured,
    details,
    notes: ["Times are CPU time. For rows and tables, the memory ratio is per row and per table."],
  };
}
