/** The settings `app` and `users`, and the conditions under which a node may have users. */
import { z } from "zod";

const KIB = 1024;
const ALGORITHM = /^((HS|RS|PS|ES)(256|384|512)|EdDSA|Ed25519)$/;
const KEY_SET = /^(https:\/\/|http:\/\/(localhost|127\.0\.0\.1|\[::1\])(:\d+)?\/)/;

export const appSettings = z
  .strictObject({
    module: z
      .string()
      .min(1)
      .describe("The JavaScript or TypeScript module whose default export is the app."),
    watch: z.boolean().default(false).describe("Reloads the app whenever one of its files is saved."),
    timeoutMs: z
      .int()
      .min(1)
      .max(3_600_000)
      .default(10_000)
      .describe("How long a call may wait for its batch, and how long it may then run, in milliseconds."),
    blockingMs: z
      .int()
      .min(1)
      .max(3_600_000)
      .optional()
      .describe(
        "How long a function may keep the thread before it is ended, in milliseconds. Default: timeoutMs.",
      ),
    argumentBytes: z
      .int()
      .min(1)
      .max(512 * KIB)
      .default(256 * KIB)
      .describe("The maximum size of the arguments of a call, in bytes."),
    openCalls: z
      .int()
      .min(1)
      .default(64)
      .describe("The maximum number of open calls per user, or per address without a token."),
    subscriptions: z
      .int()
      .min(1)
      .default(256)
      .describe(
        "The maximum number of live queries and their pages per user, or per address without a token.",
      ),
    callsPerSecond: z
      .int()
      .min(1)
      .default(500)
      .describe("The maximum rate of calls per user, or per address without a token."),
  })
  .describe("The functions that run in this node.");

export const userSettings = z
  .strictObject({
    issuer: z.string().min(1).max(256).describe("The claim `iss` of the users' tokens."),
    audience: z.string().min(1).optional().describe("The claim `aud` of the users' tokens."),
    allowMissingAudience: z.boolean().optional().describe("Also accepts tokens without the claim `aud`."),
    algorithms: z
      .array(z.string().regex(ALGORITHM, "expected a signature algorithm, such as RS256, ES256 or HS256"))
      .min(1)
      .default(["RS256", "ES256", "EdDSA"])
      .describe("The accepted signature algorithms."),
    jwks: z
      .string()
      .refine(
        (text) => KEY_SET.test(text) && URL.canParse(text),
        "expected an https URL, or http on loopback",
      )
      .optional()
      .describe("The URL of the issuer's JSON Web Key Set."),
    keyFile: z
      .string()
      .min(1)
      .optional()
      .describe("Instead of `jwks`: the issuer's public keys (PEM), or the shared secret for HS256."),
  })
  .describe("Accepts JSON Web Tokens, which open the app's functions and nothing else.");

export type AppSettings = z.output<typeof appSettings>;
export type UserSettings = z.output<typeof userSettings>;

interface Settings {
  readonly users?: UserSettings | undefined;
  readonly pages: string;
  readonly tokens?: string | undefined;
  readonly tls?: { readonly clientCa?: string | undefined } | undefined;
}

/** AP-12. The cluster secret is in a file, so the node checks it when it starts. */
export function problemsOfUsers({ pages, tls, tokens, users }: Settings): string[] {
  if (users === undefined) return [];
  const problems: string[] = [];
  if (tokens === undefined && tls?.clientCa === undefined)
    problems.push("users: without tokens or tls.clientCa, anyone can read and change all data");
  if (pages === "public")
    problems.push("users: the status would be open to them; set pages to clients or nobody");
  if (users.audience === undefined && users.allowMissingAudience !== true)
    problems.push("users.audience: it is required; for tokens without aud, set users.allowMissingAudience");
  if ((users.jwks === undefined) === (users.keyFile === undefined))
    problems.push("users.jwks, users.keyFile: exactly one of them must be set");
  const shared = users.algorithms.filter((name) => name.startsWith("HS"));
  if (shared.length > 0 && (shared.length < users.algorithms.length || users.jwks !== undefined))
    problems.push(`users.algorithms: ${shared[0]} needs a secret in users.keyFile, and excludes public keys`);
  return problems;
}
