"""Runs the examples of docs/flight.md and the checks of SQL against a node: pandas, Polars, DuckDB, pyarrow and JDBC.

    python3 tools/other-programs/flight.py

Packages that Python lacks are installed into an environment of their own. What cannot be had is skipped, and named.
"""

import importlib.util
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).parent.parent.parent
KHONSU = [ROOT / "node_modules/.bin/node", ROOT / "apps/node/bin/khonsu.mjs"]
PACKAGES = {"pyarrow": "pyarrow", "adbc_driver_flightsql": "adbc-driver-flightsql", "adbc_driver_manager": "adbc-driver-manager",
            "pandas": "pandas", "polars": "polars", "duckdb": "duckdb"}
DRIVER = "org.apache.arrow:flight-sql-jdbc-driver:18.3.0"
JAVA = """import java.sql.*;
public class Example {
  public static void main(String[] arguments) throws Exception {
%s
  }
}
"""


def python(folder):
    """An interpreter with the packages; None if they cannot be installed. Checks can share one environment."""
    if all(importlib.util.find_spec(name) for name in PACKAGES):
        return sys.executable
    environment = pathlib.Path(os.environ.get("KHONSU_PYTHON_ENVIRONMENT", folder / "environment"))
    made = subprocess.run([sys.executable, "-m", "venv", environment], capture_output=True)
    interpreter = environment / "bin/python"
    install = [interpreter, "-m", "pip", "install", "--quiet", *PACKAGES.values()]
    return interpreter if made.returncode == 0 and subprocess.run(install).returncode == 0 else None


def java(folder):
    """A command that runs a program of Java with the driver; None if there is no Java or no Maven."""
    if shutil.which("java") is None or shutil.which("mvn") is None:
        return None
    copy = ["mvn", "-q", "dependency:copy", f"-Dartifact={DRIVER}", f"-DoutputDirectory={folder}"]
    if subprocess.run(copy, cwd=folder).returncode != 0:
        return None
    return ["java", "-Duser.timezone=UTC", "--add-opens=java.base/java.nio=ALL-UNNAMED", "-cp", next(folder.glob("flight-sql-*.jar"))]


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


def serve(folder):
    address = f"127.0.0.1:{free_port()}"
    config = folder / "khonsu.json"
    bootstrap = [{"node": 1, "address": address}]
    settings = {"node": 1, "cluster": "flight", "data": "data", "bootstrap": bootstrap, "listen": {"port": int(address.split(":")[1])}}
    config.write_text(json.dumps(settings))
    node = subprocess.Popen([*KHONSU, "serve", "--config", config], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    if "serves" not in node.stdout.readline():
        raise SystemExit("The node did not start")
    return node, address


def main():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        text = (ROOT / "docs/flight.md").read_text()
        examples = re.findall(r"```(python|java)\n(.*?)```", text, re.S)
        here = pathlib.Path(__file__).parent
        examples += [("python", path.read_text()) for path in sorted(here.glob("sql_*.py"))]
        examples.append(("java", (here / "sql_catalog.java").read_text()))
        os.environ.update(KHONSU_ROOT=str(ROOT), KHONSU_COMMAND=json.dumps([str(part) for part in KHONSU]))
        commands = {"python": python(folder), "java": java(folder)}
        for language in [language for language, command in commands.items() if command is None]:
            print(f"SKIPPED: the examples in {language} of docs/flight.md, since their packages cannot be installed")
        node, address = serve(folder)
        failed = 0
        try:
            for language, code in examples:
                if commands[language] is None:
                    continue
                code = code.replace("127.0.0.1:50052", address)
                title = code.strip().splitlines()[0]
                if language == "java":
                    (folder / "Example.java").write_text(JAVA % code)
                    command = [*commands["java"], folder / "Example.java"]
                else:
                    command = [commands["python"], "-c", code]
                result = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
                print("ok" if result.returncode == 0 else f"FAILED, with\n{result.stdout}", title)
                failed += result.returncode != 0
        finally:
            node.terminate()
            node.wait()
    return 1 if failed else 0


if __name__ == "__main__":
    os.environ.setdefault("NO_COLOR", "1")
    sys.exit(main())
