/**
 * Follows docs/tutorial.md in an empty folder: it saves or runs each block in turn, and does in Chromium what
 * the text between them says. Only the ports differ, and the installation of the git URL is copied.
 *
 * `TUTORIAL_NODE` names the directory of the Node to use. With KHONSU_REWRITE=1 it writes the screenshot.
 */
import { cpSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { launchBrowser } from "@khonsu/properties/browser";
import { installedProject } from "@khonsu/properties/installed-project";
import { afterAll, expect, test } from "vitest";
import { isRewriting } from "../../../../packages/core/test/generated-section.ts";
import { testPath } from "../run-khonsu.ts";
import { DesksWindow } from "./desks-window.ts";
import { blocksOf, linesOf, textOf } from "./pages.ts";
import { type StartedNode, Terminal } from "./terminal.ts";

const PAGE = "docs/tutorial.md";
const PATIENTLY = { timeout: 60_000, interval: 200 };
const NODE_PORTS = [50_052, 50_053, 50_054];

const { browser, reason } = await launchBrowser();
if (browser === undefined) process.stdout.write(`SKIPPED: the tutorial, since ${reason}\n`);
afterAll(() => browser?.close());

/** The blocks that the reader has not reached yet. */
const blocks = blocksOf(PAGE);

function nextCommands(): string[] {
  const { code, language } = blocks.shift()!;
  expect(language).toBe("sh");
  return linesOf(code);
}

function nextCommand(): string {
  const commands = nextCommands();
  expect(commands).toHaveLength(1);
  return commands[0]!;
}

/** @returns what saves the file again */
function saveNextFile(terminal: Terminal, name: string): () => void {
  const { code } = blocks.shift()!;
  expect(code.split("\n")[0]).toContain(` ${name}`);
  const save = () => terminal.write(name, code);
  save();
  return save;
}

/** A result, which the tutorial must name in the same words. */
function promised(text: string): string {
  expect(textOf(PAGE).replaceAll(/\s+/g, " ")).toContain(text);
  return text;
}

async function install(terminal: Terminal): Promise<void> {
  const [init, allowGit, khonsu, ...others] = nextCommands();
  await terminal.run(`${init}\n${allowGit}`);
  // It builds for minutes, and the check has just run it in the same kind of project.
  expect(khonsu).toBe("npm install git+file:///path/to/khonsu");
  for (const name of ["package.json", "package-lock.json", "node_modules"])
    cpSync(join(installedProject(), name), terminal.path(name), { recursive: true, verbatimSymlinks: true });
  await terminal.run(others.join("\n"));
}

async function reload(node: StartedNode, save: () => unknown): Promise<void> {
  const versions = () => node.output().split("the app serves").length;
  const before = versions();
  save();
  await expect.poll(versions, PATIENTLY).toBeGreaterThan(before);
}

test.skipIf(browser === undefined)("each step of the tutorial has the result that it promises", async () => {
  await using terminal = Terminal.inEmptyFolder(process.env.TUTORIAL_NODE ?? dirname(process.execPath));
  const [webPort, ...ports] = await terminal.reserve(...[8000, ...NODE_PORTS].map((n) => `127.0.0.1:${n}`));
  for (const [i, port] of ports.entries()) terminal.replace(`--port ${NODE_PORTS[i]}`, `--port ${port}`);
  await install(terminal);

  // A table and two functions
  saveNextFile(terminal, "app.ts");
  const startFirst = nextCommand();
  const first = await terminal.start(startFirst);
  const row = promised('[{"day":"Mon","desk":"Window","person":"Ann","state":"booked"}]');
  expect(await terminal.run(nextCommands().join("\n"))).toBe(`${row}\n`);

  // A live page
  saveNextFile(terminal, "page.tsx");
  saveNextFile(terminal, "www/index.html");
  const [checkTypes, servePage] = nextCommands();
  expect(await terminal.run(checkTypes!)).toBe("");
  await terminal.serve(servePage!, new RegExp(`:${webPort}/`));
  const open = () => DesksWindow.open(browser!, `http://127.0.0.1:${webPort}`);
  const [ann, bob] = [await open(), await open()];
  const booked: Record<string, string> = { "Window on Mon": "Ann booked" };
  const bothShow = (more = {}) => Promise.all([ann, bob].map((each) => each.shows({ ...booked, ...more })));
  for (const [person, desks] of Object.entries({
    Cem: ["Library on Mon", "Library on Tue", "Window on Fri"],
    Bob: ["Garden on Tue", "Corner on Wed", "Garden on Thu"],
  })) {
    await bob.become(person);
    await bob.click(...desks);
    for (const desk of desks) booked[desk] = `${person} booked`;
  }
  await bothShow();
  await bob.click("Window on Mon");
  await bob.says(promised("Ann has this desk."));

  // A rule, which the rows break at first
  await ann.click("Corner on Mon");
  await bothShow({ "Corner on Mon": "Ann booked" });
  const saveAgain = saveNextFile(terminal, "app.ts");
  await expect.poll(first.output, PATIENTLY).toContain("oneDeskADay");
  await ann.click("Corner on Mon");
  await bothShow();
  await reload(first, saveAgain);
  const refusal = promised("You already have a desk on that day.");
  await ann.click("Corner on Mon");
  await ann.says(refusal);
  await bothShow();
  expect(await terminal.run(checkTypes!)).toBe("");

  // A job. The confirmed desk is held first, so it would be free by the time that the other one is.
  await reload(first, () => saveNextFile(terminal, "app.ts"));
  await ann.click("Window on Wed", "Window on Wed", "Library on Thu");
  booked["Window on Wed"] = "Ann booked";
  await bothShow({ "Library on Thu": "Ann held" });
  await ann.click("Corner on Mon");
  await ann.says(refusal);
  if (isRewriting) writeFileSync(testPath("../../../docs/tutorial.png"), await ann.screenshot());
  expect(await terminal.run(checkTypes!)).toBe("");
  await bothShow();

  // Three nodes
  for (const command of nextCommands()) await terminal.start(command);
  const status = `${nextCommand()} || true`;
  const reports = (text: string) => expect.poll(() => terminal.run(status), PATIENTLY).toContain(text);
  const allWell = `${promised("3 of 3 nodes ready")}, 1 shard, ${promised("all well")}`;
  await reports(allWell);
  await ann.click("Corner on Fri");
  await bothShow({ "Corner on Fri": "Ann held" });
  await first.stop("SIGQUIT");
  expect(first.output(), "it had no time to hand anything over").not.toContain('"stopped"');
  await bob.click("Garden on Mon", "Garden on Mon");
  booked["Garden on Mon"] = "Bob booked";
  await reports(promised("2 of 3 nodes ready"));
  await bothShow();
  await terminal.start(startFirst);
  await reports(allWell);

  expect([...ann.errors, ...bob.errors]).toEqual([]);
  expect(blocks).toEqual([]);
});
