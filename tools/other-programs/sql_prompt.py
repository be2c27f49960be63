"""Types at the prompt of `khonsu sql` in a pseudo-terminal. flight.py runs this against its node."""

import json
import os
import pty
import re
import select
import subprocess
import tempfile

COMMAND = [*json.loads(os.environ["KHONSU_COMMAND"]), "sql", "--address", "127.0.0.1:50052"]
UP, CTRL_C, CTRL_D = "\x1b[A", "\x03", "\x04"
SILENCE_SECONDS = 60


class Terminal:
    def __init__(self, home):
        self.screen, keyboard = pty.openpty()
        environment = {**os.environ, "KHONSU_HOME": home, "TERM": "xterm"}
        self.process = subprocess.Popen(COMMAND, stdin=keyboard, stdout=keyboard, stderr=keyboard, env=environment)
        os.close(keyboard)
        self.type("", "khonsu> ")

    def type(self, keys, pattern):
        """Returns the output up to a match of the pattern."""
        os.write(self.screen, keys.encode())
        output = b""
        while True:
            text = re.sub(r"\x1b\[[0-9;]*[A-Za-z]|\r", "", output.decode(errors="replace"))
            if re.search(pattern, text, re.S):
                return text
            assert select.select([self.screen], [], [], SILENCE_SECONDS)[0], f"{keys!r}: no {pattern!r} in {text!r}"
            output += os.read(self.screen, 65536)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            os.write(self.screen, CTRL_D.encode())
            assert kind is not None or self.process.wait(SILENCE_SECONDS) == 0
        finally:
            self.process.kill()
            os.close(self.screen)


with tempfile.TemporaryDirectory() as home:
    with Terminal(home) as terminal:
        terminal.type("create table shop.items (\r", r"\.\.\.> ")
        terminal.type("sku text primary key, n int default 3);\r", r"0 rows changed\nkhonsu> ")
        terminal.type(".tables\r", r"\nshop\.items\n.*khonsu> ")
        terminal.type(".describe Shop.Items\r", r"sku\W+VARCHAR\W+NO\W.*items_pkey.*n\W+INTEGER.*khonsu> ")
        terminal.type(".describe shop.itms\r", r"there is shop\.items.*khonsu> ")

        # Blanks and empty lines in a string are kept.
        terminal.type("select length('a  \r\r') * 111;\r", r"555.*khonsu> ")

        # Ctrl-C discards the statement that is being typed, with its current line.
        terminal.type("delete from\rshop.items", r"\.\.\.> .*items")
        terminal.type(CTRL_C, r"\^C\nkhonsu> ")
        terminal.type("select 6 * 111;\r", r"666.*khonsu> ")

        # Ctrl-C cancels a statement and those behind it, and the transaction continues.
        terminal.type("begin;\r", r"khonsu\*> ")
        terminal.type("insert into shop.items (sku) values ('lamp'); create table drafts (a int);\r", r"0 rows changed\nkhonsu\*> ")
        terminal.type(".tables\r", r"drafts\n.*khonsu\*> ")
        terminal.type("select 7 * 111; select max(hash(range)) from range(1e15::bigint); rollback;\rcommit;\r", r"777")
        terminal.type(CTRL_C, r"cancelled.*khonsu\*> ")
        terminal.type("drop table drafts; commit;\r", r"committed\nkhonsu> ")
        terminal.type("begin; delete from shop.items; rollback;\r", r"undone\nkhonsu> ")
        terminal.type("select n * 296\rfrom shop.items;\r", r"888.*khonsu> ")

        # The node has run everything, so the command has started no engine.
        children = f"/proc/{terminal.process.pid}/task/{terminal.process.pid}/children"
        assert not os.path.exists(children) or open(children).read() == ""

    # The history outlasts the process, and one key recalls a statement of several lines.
    with Terminal(home) as terminal:
        terminal.type(UP + "\r", r"select n \* 296 from shop\.items;.*888.*khonsu> ")
        terminal.type("drop table shop.items;\r", r"changed\nkhonsu> ")
