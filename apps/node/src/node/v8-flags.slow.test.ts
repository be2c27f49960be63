/** Tests that a process with the flags of a node keeps its optimized code, and that one without loses it. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";

const FLAGS = JSON.stringify(new URL("./v8-flags.ts", import.meta.url).href);

/** Keeps allocating until `collections` full collections have run. */
const COLLECT = `
  import { constants, PerformanceObserver } from "node:perf_hooks";
  async function collect(collections) {
    const isFull = ({ detail }) => detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
    const observer = new PerformanceObserver((list) => (collections -= list.getEntries().filter(isFull).length));
    observer.observe({ type: "gc" });
    for (let kept = []; collections > 0; await new Promise(setImmediate))
      kept = [new Array(1e6).fill(0), ...kept.slice(0, 7)];
    observer.disconnect();
  }`;

/** The first line of the program's output that matches `pattern`. The program can call `setV8Flags`. */
async function firstLine(options: string[], program: string, pattern: RegExp) {
  const setUp = `import { setV8Flags } from ${FLAGS};`;
  const argv = [...options, "--input-type=module", "--eval", `${setUp} ${COLLECT} ${program}`];
  const child = spawn(process.execPath, argv, { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill());
  for await (const line of createInterface(child.stdout)) if (pattern.test(line)) return line;
  throw new Error(`The program printed no line like ${pattern}`);
}

test("a function stays optimized while no object of the class that it reads is alive", async () => {
  const program = (hasFlags: boolean) => `
    if (${hasFlags}) setV8Flags();
    class Call { size = 1; }
    const sizeOf = (call) => call.size;
    function optimize() {
      %PrepareFunctionForOptimization(sizeOf);
      sizeOf(new Call());
      sizeOf(new Call());
      %OptimizeFunctionOnNextCall(sizeOf);
      sizeOf(new Call());
    }
    optimize();
    await collect(6);
    console.log("optimized:", %ActiveTierIsTurbofan(sizeOf));`;
  const result = (hasFlags: boolean) =>
    firstLine(["--allow-natives-syntax"], program(hasFlags), /^optimized/);
  expect(await result(false)).toBe("optimized: false");
  expect(await result(true)).toBe("optimized: true");
});

test("a short pause does not start the collection that discards optimized code", async () => {
  // V8 then takes the process for idle, and would shrink its heap 50 ms after each full collection.
  const options = ["--trace-memory-reducer", "--optimize-for-size", "--no-memory-reducer-for-small-heaps"];
  const program = (hasFlags: boolean, pauseMs: number) => `
    process.getBuiltinModule("node:v8").setFlagsFromString("--memory-reducer-delay-ms=50");
    if (${hasFlags}) setV8Flags();
    await collect(3);
    setTimeout(() => console.log("end of the pause"), ${pauseMs});`;
  const outcome = /started GC|end of the pause/;
  expect(await firstLine(options, program(false, 60_000), outcome)).toContain("started GC");
  expect(await firstLine(options, program(true, 1000), outcome)).toBe("end of the pause");
});
