/**
 * Runs before every test file of `pnpm test` and `pnpm test:slow`, and has the processes that it starts load
 * `preload.ts`. In `pnpm test:long` they start exactly as they do for users.
 */
const preload = `--import=${new URL("./preload.ts", import.meta.url).href}`;
const { NODE_OPTIONS = "" } = process.env;

if (!NODE_OPTIONS.includes(preload)) process.env.NODE_OPTIONS = `${NODE_OPTIONS} ${preload}`;
