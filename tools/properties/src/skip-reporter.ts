/**
 * Names the files that skipped tests because this machine lacks something, such as etcd or a browser. The
 * last line of `.ci/run` repeats each line that starts with `SKIPPED: `.
 */
import type { Reporter, TestModule } from "vitest/node";

export class SkipReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    for (const { relativeModuleId } of modules.filter(hasMissedTests)) {
      process.stdout.write(`SKIPPED: tests of ${relativeModuleId}\n`);
    }
  }
}

function hasMissedTests({ children, project }: TestModule): boolean {
  // A filter by name skips the other tests on purpose.
  return project.config.testNamePattern === undefined && [...children.allTests("skipped")].length > 0;
}
