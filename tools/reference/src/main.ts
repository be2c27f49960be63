/**
 * `npx -y pnpm@12 reference` generates the API reference of all packages from the comments in their sources,
 * in `reference/`. It fails on a broken link, a type that is mentioned but not exported, or a parameter that
 * does not exist.
 */
import { rmSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import process from "node:process";
import { Application, type DocumentationEntryPoint, OptionDefaults } from "typedoc";
import { publishedPackages } from "./entry-points.ts";
import { writeLandingPage } from "./landing-page.ts";
import { missingTypes } from "./missing-types.ts";
import { hideOpaqueTypes } from "./opaque-types.ts";

const root = resolve(import.meta.dirname, "../../..");
const output = join(root, "reference");
const packages = publishedPackages(root);
const names = new Map(
  packages.flatMap(({ entryPoints }) => entryPoints.map(({ file, name }) => [file, name])),
);

rmSync(output, { recursive: true, force: true });
const app = await Application.bootstrap({
  name: "Khonsu",
  out: output,
  entryPoints: [...names.keys()],
  tsconfig: join(import.meta.dirname, "../tsconfig.sources.json"),
  // Types are checked by `check`, with the compiler that the sources are written for.
  skipErrorChecking: true,
  readme: writeLandingPage(packages),
  excludePrivate: true,
  excludeProtected: true,
  excludeInternal: true,
  excludeExternals: true,
  disableGit: true,
  disableSources: true,
  githubPages: false,
  hideGenerator: true,
  navigation: { includeCategories: true, includeGroups: false },
  sort: ["source-order"],
  validation: {
    notExported: true,
    invalidLink: true,
    invalidPath: true,
    rewrittenLink: true,
    notDocumented: false,
  },
  // Used by the code generated from proto files.
  blockTags: [...OptionDefaults.blockTags, "@generated"],
  excludeTags: [...OptionDefaults.excludeTags, "@generated"],
  treatWarningsAsErrors: true,
});
const entryPoints = app.getEntryPoints()?.map(named);
const project = entryPoints && app.converter.convert(entryPoints);
if (project === undefined) process.exit(1);
hideOpaqueTypes(project);
app.validate(project);
for (const { file, mentionedBy, name } of missingTypes(project))
  app.logger.warn(`${file}: ${name} is not exported, but ${mentionedBy} mentions it`);
await app.generateOutputs(project);
if (app.logger.hasErrors() || app.logger.hasWarnings()) process.exitCode = 1;
else process.stdout.write(`${relative(process.cwd(), join(output, "index.html"))}\n`);

/** A module is named after its import path. */
function named(entryPoint: DocumentationEntryPoint): DocumentationEntryPoint {
  return { ...entryPoint, displayName: names.get(entryPoint.sourceFile.fileName) ?? entryPoint.displayName };
}
