/**
 * The text that `khonsu start` prints once the node serves: where everything is, which failures the cluster
 * survives, and which commands to try next.
 */
import type { ClusterSecret } from "@khonsu/transport-connect/internal";
import type { NodeConfig } from "../node/config/schema.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { bareHost, isLoopback } from "../node/own-address.ts";
import { isOpenToClients } from "./node-folder.ts";

export interface WelcomeParts {
  /** The command that runs this program. */
  readonly command: string;
  readonly status: NodeStatus;
  readonly folder: string;
  /** Whether `--data` chose the folder. Default: false. */
  readonly hasOwnFolder?: boolean;
  /** Whether commands find the node without options. */
  readonly isFound: boolean;
  readonly config: Pick<NodeConfig, "listen" | "tls" | "tokens"> & Partial<Pick<NodeConfig, "pages">>;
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
    "",
    "Next, in another terminal:",
    ...commands.map(([line, what]) => `  ${line.padEnd(width)}  ${what}`),
    ...credentials(config),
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
  const join = `${command} start --join${isFound ? "" : ` ${status.address}`}`;
  if (membersOf(status) > 1) {
    const look: [string, string] =
      config.pages === "nobody"
        ? [`${command} scan --keys${option}`, "what is stored"]
        : [`${command} status${option}`, "all nodes, and their data"];
    return [look, [join, "one more node"]];
  }
  return [
    [`echo '{"id": 1, "name": "Ada"}' | ${command} put people -${option}`, "writes a table of one row"],
    [`${command} get people${option}`, "prints it"],
    [join, "a second node on this machine"],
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
function credentials({ tls, tokens }: WelcomeParts["config"]): string[] {
  const options = [
    ...(tls === undefined ? [] : ["--ca"]),
    ...(tls?.clientCa === undefined ? [] : ["--certificate", "--key"]),
    ...(tokens === undefined ? [] : ["--token-file"]),
  ];
  return options.length === 0
    ? []
    : [`  Commands for its data and status need ${options.join(", ")} as well.`];
}

/** The command that joins the cluster from another machine, with its credentials. */
function joinFromElsewhere({ config, secret, status }: WelcomeParts): string {
  const { pages = "public", tls, tokens } = config;
  // Without the settings for clients, the new node would serve the cluster's data to everybody.
  const command = [
    `khonsu start --join ${status.address}`,
    tls === undefined ? "" : CERTIFICATES,
    tls?.clientCa === undefined ? "" : " --set tls.clientCa=clients-authority.pem",
    tokens === undefined ? "" : " --tokens tokens.json",
    pages === "public" ? "" : ` --set pages=${pages}`,
  ].join("");
  if (secret === undefined) return command;
  const [text] = secret.texts;
  return process.platform === "win32"
    ? `$env:KHONSU_SECRET="${text}"; ${command}`
    : `KHONSU_SECRET=${text} ${command}`;
}

/** The access that anyone who reaches the node has; undefined if there is none. */
function openAccess({ config, secret, status }: WelcomeParts): string | undefined {
  const { tls } = config;
  const isOpenToNodes = (secret === undefined || secret.isOptional) && tls?.peerCa === undefined;
  if (!isOpenToClients(config) && !isOpenToNodes) return undefined;
  const may = isOpenToNodes ? "read, write and join" : "read and write";
  return `anyone who reaches ${status.address} can ${may}; docs/security.md explains how to prevent that`;
}
