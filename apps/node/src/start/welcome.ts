/**
 * The text that `khonsu start` prints once the node serves: where everything is, which failures the cluster
 * survives, and which commands to try next.
 */

import { join } from "node:path";
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import { TOKEN_FILE } from "../home/node-token.ts";
import type { NodeConfig } from "../node/config/schema.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { bareHost, isLoopback } from "../node/own-address.ts";
import { authenticatesClients, authenticatesPeers } from "../node/security/exposure.ts";

export interface WelcomeParts {
  /** The command that runs this program. */
  readonly command: string;
  readonly status: NodeStatus;
  readonly folder: string;
  /** Whether `--data` chose the folder. Default: false. */
  readonly hasOwnFolder?: boolean;
  /** Whether the folder has a token that `khonsu start` has created. Default: false. */
  readonly hasToken?: boolean;
  /** Whether commands find the node without options. */
  readonly isFound: boolean;
  readonly config: Pick<NodeConfig, "listen" | "open" | "tls" | "tokens"> &
    Partial<Pick<NodeConfig, "pages">>;
  readonly secret: ClusterSecret | undefined;
}

/** The settings with which a node joins a cluster that uses TLS. The files are those of the new node. */
const CERTIFICATES =
  " --set tls.certificate=node.pem --set tls.key=node.key --set tls.peerCa=nodes-authority.pem";

export function welcome(parts: WelcomeParts): string {
  const { command, config, status, folder } = parts;
  const isLocal = isLoopback(bareHost(config.listen.host));
  const access = isLocal ? undefined : openAccess(parts);
  const { address } = status;
  const commands = nextCommands(parts);
  const width = Math.max(...commands.map(([line]) => line.length));
  const lines = [
    `khonsu: node ${status.node} of ${status.cluster} serves at ${address}`,
    "",
    `  Data    ${folder}`,
    `  Status  ${statusPage(config, address)}`,
    `  Safety  ${survival(status)}`,
    ...(access === undefined ? [] : [`  Access  ${access}`]),
    ...(parts.hasToken ? [`  Token   ${join(folder, TOKEN_FILE)}, for programs and the status page`] : []),
    "",
    "Next, in another terminal:",
    ...commands.map(([line, what]) => `  ${line.padEnd(width)}  ${what}`),
    ...credentials(parts),
    "",
    isLocal
      ? `Other machines reach a node that is started with --host and the address of its machine.`
      : `On another machine: ${joinFromElsewhere(parts)}`,
    `Ctrl-C stops this node. ${command} start${parts.hasOwnFolder === true ? " with the same --data" : ""} continues with its data.`,
  ];
  return `${lines.join("\n")}\n`;
}

function statusPage({ pages, tls }: WelcomeParts["config"], address: string): string {
  if (pages === "nobody") return "disabled by its setting `pages`";
  return `${tls === undefined ? "http" : "https"}://${address}/`;
}

function nextCommands({ command, config, status, isFound }: WelcomeParts): [line: string, what: string][] {
  const option = isFound ? "" : ` --address ${status.address}`;
  const joining = `${command} start --join${isFound ? "" : ` ${status.address}`}`;
  if (membersOf(status) > 1) {
    const look: [string, string] =
      config.pages === "nobody"
        ? [`${command} scan --keys${option}`, "what is stored"]
        : [`${command} status${option}`, "all nodes, and their data"];
    return [look, [joining, "one more node"]];
  }
  return [
    [`echo '{"id": 1, "name": "Ada"}' | ${command} put people -${option}`, "writes a table of one row"],
    [`${command} get people${option}`, "prints it"],
    [joining, "a second node on this machine"],
  ];
}

/** Which failures cause neither a loss of data nor an interruption. */
export function survival(status: NodeStatus): string {
  const nodes = membersOf(status);
  const copies = Math.min(nodes, status.placement.replicationFactor);
  const failures = Math.floor((copies - 1) / 2);
  if (copies <= 1) return "1 copy: commits survive a crash and a power cut, not the loss of this disk";
  if (failures === 0)
    return "2 copies of everything, and both nodes must run; with a third node, any one may fail";
  const which = failures === 1 ? "any one node" : `any ${failures} nodes`;
  return `${copies} copies on ${nodes} nodes: ${which} may fail, and the others continue without a loss`;
}

function membersOf({ members }: NodeStatus): number {
  return members.filter(({ state }) => state !== "gone").length;
}

/** The options that commands need to authenticate. */
function credentials({ config: { tls, tokens }, hasToken }: WelcomeParts): string[] {
  const options = [
    ...(tls === undefined ? [] : ["--ca"]),
    ...(tls?.clientCa === undefined ? [] : ["--certificate", "--key"]),
    ...(tokens === undefined || hasToken ? [] : ["--token-file"]),
  ];
  return options.length === 0
    ? []
    : [`  Commands for its data and status need ${options.join(", ")} as well.`];
}

/** The command that joins the cluster from another machine, with its credentials. */
function joinFromElsewhere({ config, secret, status }: WelcomeParts): string {
  const { open, pages = "clients", tls } = config;
  // The new node gets the tokens from the cluster.
  const command = [
    `khonsu start --join ${status.address}`,
    tls === undefined ? "" : CERTIFICATES,
    tls?.clientCa === undefined ? "" : " --set tls.clientCa=clients-authority.pem",
    open === true ? " --set open=true" : "",
    pages === "clients" ? "" : ` --set pages=${pages}`,
  ].join("");
  if (secret === undefined) return command;
  const [text] = secret.texts;
  return process.platform === "win32"
    ? `$env:KHONSU_SECRET="${text}"; ${command}`
    : `KHONSU_SECRET=${text} ${command}`;
}

/** The access that anyone who reaches the node has; undefined if there is none. */
function openAccess({ config, secret, status }: WelcomeParts): string | undefined {
  const isOpenToNodes = !authenticatesPeers(config, secret);
  if (authenticatesClients(config) && !isOpenToNodes) return undefined;
  const may = isOpenToNodes ? "read, write and join" : "read and write";
  return `anyone who reaches ${status.address} can ${may}; docs/security.md explains how to prevent that`;
}
