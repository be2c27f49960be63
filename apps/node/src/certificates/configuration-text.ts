/**
 * Explains how to use new certificates: the lines for each node's configuration, and the flags for clients.
 */
import { join } from "node:path";
import { CAS, type Written } from "./certificate-folder.ts";

export function configurationText(folder: string, written: readonly Written[]): string {
  const nodes = written.filter(({ holder }) => holder.kind === "node");
  const clients = written.filter(({ holder }) => holder.kind === "client");
  const lines = written.map(
    ({ file, holder, until }) =>
      `${join(folder, file)}.pem and .key: valid until ${until.toISOString().slice(0, 10)}${holder.hosts.length > 0 ? `, for ${holder.hosts.join(", ")}` : ""}`,
  );
  lines.push(
    `Keep ${join(folder, "*-authority.key")} off the nodes: anyone who has them can issue certificates.`,
  );
  for (const { file, holder } of nodes) {
    lines.push(
      "",
      `# Node ${holder.name}: copy ${file}.pem, ${file}.key, ${CAS.node}.pem and ${CAS.client}.pem to it.`,
      "# Paths in its configuration are relative to that file.",
      "tls:",
      `  certificate: ${file}.pem`,
      `  key: ${file}.key`,
      `  peerCa: ${CAS.node}.pem`,
      `  clientCa: ${CAS.client}.pem # without this line clients need no certificate`,
    );
  }
  for (const { file, holder } of clients) {
    lines.push(
      "",
      `# Client ${holder.name}: copy ${file}.pem, ${file}.key and ${CAS.node}.pem to it.`,
      `khonsu status --ca ${CAS.node}.pem --certificate ${file}.pem --key ${file}.key`,
    );
  }
  return `${lines.join("\n")}\n`;
}
