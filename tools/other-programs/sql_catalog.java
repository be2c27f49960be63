// JDBC lists the tables of sql_frames.py with their columns and keys. flight.py makes this the body of main.
try (var node = DriverManager.getConnection("jdbc:arrow-flight-sql://127.0.0.1:50052?useEncryption=false")) {
  var found = new StringBuilder();
  var catalog = node.getMetaData();
  try (var rows = catalog.getTables(null, "main", "lin%", null)) {
    while (rows.next()) found.append(rows.getString("TABLE_NAME")).append(' ');
  }
  try (var rows = catalog.getColumns(null, "main", "kinds", "%")) {
    while (rows.next()) found.append(rows.getString("COLUMN_NAME")).append(' ');
  }
  try (var rows = catalog.getPrimaryKeys(null, "main", "lines")) {
    while (rows.next()) found.append(rows.getString("COLUMN_NAME")).append(' ');
  }
  try (var update = node.prepareStatement("update lines set seen = ?")) {
    update.setTimestamp(1, Timestamp.valueOf("2024-05-06 07:08:09"));
    update.executeUpdate();
  }
  try (var query = node.createStatement(); var rows = query.executeQuery("select year(seen) from lines")) {
    while (rows.next()) found.append(rows.getLong(1));
  }
  try (var query = node.prepareStatement("select hour(?::time) + hour((?::time[])[1])")) {
    var five = new Time(5 * 3_600_000);
    query.setTime(1, five);
    query.setArray(2, node.createArrayOf("TIME", new Object[] {five}));
    try (var rows = query.executeQuery()) {
      while (rows.next()) found.append(' ').append(rows.getLong(1));
    }
  }
  if (!found.toString().equals("lines city size note no position 2024 10")) throw new AssertionError(found);
}
