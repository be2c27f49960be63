/**
 * The git URL installs the repository's own `package.json`, so that file has to name the dependencies of all
 * packages.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { ROOT, readPackages } from "./packages.ts";

const root = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));

test("the root depends on everything that packages depend on", () => {
  const needed = readPackages()
    .flatMap(({ manifest }) => Object.entries(manifest.dependencies ?? {}))
    .filter(([name]) => !name.startsWith("@khonsu/"));
  expect(root.dependencies).toEqual(Object.fromEntries(needed));
});

test("the root depends on the packages' build dependencies, even those that are optional for users", () => {
  const optional = readPackages().flatMap(({ manifest }) =>
    Object.keys(manifest.peerDependencies ?? {})
      .filter((name) => !name.startsWith("@khonsu/"))
      .map((name) => [name, manifest.devDependencies?.[name]]),
  );
  expect(optional).not.toEqual([]);
  expect(root.devDependencies).toMatchObject(Object.fromEntries(optional));
});

test("the root installs each package under its name", () => {
  const built = readPackages().map(({ name, manifest }) => [manifest.name, `file:dist/packages/${name}`]);
  expect(root.optionalDependencies).toEqual(Object.fromEntries(built));
});

test("a checkout omits the dependencies that only an installation from the git URL needs", () => {
  const { overrides } = parse(readFileSync(join(ROOT, "pnpm-workspace.yaml"), "utf8"));
  const leftOut = Object.keys(root.optionalDependencies).map((name) => [`${root.name}>${name}`, "-"]);
  expect(overrides).toEqual(Object.fromEntries(leftOut));
});

test("an installation gets no test library", () => {
  expect(Object.keys(root.dependencies)).not.toContain("fast-check");
});

test("the root and all packages have one version, which the changelog begins with", () => {
  const packages = readPackages();
  expect(new Set(packages.map(({ manifest }) => manifest.version))).toEqual(new Set([root.version]));
  const changelog = readFileSync(join(ROOT, "CHANGELOG.md"), "utf8");
  expect(/^## (\S+)/m.exec(changelog)?.[1]).toBe(root.version);
});
