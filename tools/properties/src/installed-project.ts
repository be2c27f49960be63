/** The project outside the checkout on which the files `*.installed.ts` run. */

/**
 * Its folder: the tickets example, with all packages installed from their packed files. For the tutorial, it
 * is a new project that has installed the git URL.
 */
export function installedProject(): string {
  const folder = process.env.KHONSU_PROJECT;
  if (folder === undefined) throw new Error("Run this test with `npx -y pnpm@12 install-check`");
  return folder;
}
