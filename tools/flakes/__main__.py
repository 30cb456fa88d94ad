"""Run pytest with the given arguments, while processes freeze and their sockets are late."""

import os
import random
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path

from tools.harness.processes import descendants, send_signal


def is_running(process: int) -> bool:
    """Return whether it computes now. A process that a test has frozen must stay frozen."""
    with suppress(OSError):
        return Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0] == "R"
    return False


def main() -> int:
    """Return the exit code of pytest."""
    command = [sys.executable, "-m", "pytest", "--hypothesis-profile=random", *sys.argv[1:]]
    environment = {**os.environ, "PYTHONPATH": str(Path(__file__).parent / "delays")}
    with subprocess.Popen(command, env=environment) as pytest:
        while pytest.poll() is None:
            time.sleep(random.expovariate(1 / 0.7))
            running = list(filter(is_running, descendants(pytest.pid)))
            frozen = random.sample(running, min(1, len(running)))
            try:
                send_signal(frozen, signal.SIGSTOP)
                time.sleep(min(random.expovariate(1 / 0.4), 1.5))
            finally:
                send_signal(frozen, signal.SIGCONT)
    return pytest.returncode


sys.exit(main())
