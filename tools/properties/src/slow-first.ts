/**
 * The order of the test files: those that start processes, browsers or whole nodes, run a compliance suite,
 * or simulate a cluster for a long time, come first. Without recorded times vitest orders files by size, but
 * these files are short and take long. At the end of a run, one of them would keep a single core busy while
 * the others idle.
 *
 * Files that force garbage collections come before those. A collection takes time in proportion to the
 * heap, which grows with every file that a worker has loaded.
 *
 * Files with an environment of their own precede all. Each replaces a worker, which costs least while that
 * has loaded nothing.
 */
import { readFileSync } from "node:fs";
import { BaseSequencer, type TestSpecification } from "vitest/node";

const TAKES_LONG =
  /"(node:child_process|puppeteer-core|.*\/(run-khonsu|kill-run|load-run|local-cluster|process-cluster|etcd-processes|child|trial|churn|target|explorer|test-subject)\.ts|.*\/(storage|transaction)-suite(\.ts)?)"/;

const COLLECTS_GARBAGE = /"@khonsu\/properties\/collect-garbage"/;

const OWN_ENVIRONMENT = /^\/\/ @vitest-environment /m;

export class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const ranks = new Map(files.map((file) => [file, rankOf(readFileSync(file.moduleId, "utf8"))]));
    return (await super.sort(files)).toSorted((a, b) => ranks.get(a)! - ranks.get(b)!);
  }
}

function rankOf(source: string): number {
  if (OWN_ENVIRONMENT.test(source)) return -2;
  if (COLLECTS_GARBAGE.test(source)) return -1;
  return TAKES_LONG.test(source) ? 0 : 1;
}
