/**
 * Names the files that skipped tests because this machine lacks something, such as etcd or a browser. The
 * last line of `.ci/run` repeats each line that starts with `SKIPPED: `.
 */
import type { Reporter, TestModule } from "vitest/node";
import { hasTwoSizes } from "./two-sizes.ts";

export class SkipReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const { relativeModuleId } of modules.filter(hasMissedTests)) {
      process.stdout.write(`SKIPPED: tests of ${relativeModuleId}\n`);
    }
  }
}

function hasMissedTests({ children, moduleId, project }: TestModule): boolean {
  const { env, testNamePattern } = project.config;
  const skipped = [...children.allTests("skipped")].map((test) => test.result());
  if (skipped.some((result) => result.state === "skipped" && result.note !== undefined)) return true;
  if (skipped.length === 0 || testNamePattern !== undefined) return false;
  // In its small size a file leaves some tests to the large one, and gives no reason.
  return env.KHONSU_LONG === "1" || !hasTwoSizes(moduleId);
}
