# A Khonsu node, built from the packed files beside this file. docs/deploying-nodes.md has the commands.
FROM node:26-slim

WORKDIR /opt/khonsu
COPY packages/*.tgz /tmp/packages/
# A node needs neither the test kit nor React. SQL needs DuckDB, which npm leaves out unless it is named.
RUN rm -f /tmp/packages/khonsu-testkit-*.tgz /tmp/packages/khonsu-react-*.tgz \
  && npm install --omit=dev --no-audit --no-fund /tmp/packages/*.tgz @duckdb/node-bindings@2.0.1-r.2 \
  && ln -s /opt/khonsu/node_modules/.bin/khonsu /usr/local/bin/khonsu \
  && install -d -o node -g node -m 0700 /var/lib/khonsu \
  && rm -rf /tmp/packages /root/.npm

USER node
WORKDIR /var/lib/khonsu
VOLUME /var/lib/khonsu
EXPOSE 50052
# Settings of the node, and where the commands in this container find it.
ENV KHONSU_DATA=/var/lib/khonsu \
  KHONSU_LISTEN_HOST=0.0.0.0 \
  KHONSU_LISTEN_PORT=50052 \
  KHONSU_ADDRESS=127.0.0.1:50052

# The node's health service returns SERVING while the node is ready. If `tls` is configured, use https here.
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s CMD ["node", "-e", "fetch('http://127.0.0.1:50052/grpc.health.v1.Health/Check', { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }).then((response) => response.json()).then(({ status }) => process.exit(status === 'SERVING' ? 0 : 1), () => process.exit(1))"]

# On SIGTERM the node hands over leadership, finishes its current work, and exits with status 0.
STOPSIGNAL SIGTERM
ENTRYPOINT ["khonsu"]
CMD ["serve", "--config", "/etc/khonsu/khonsu.yaml"]
