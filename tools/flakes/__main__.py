"""Runs pytest while processes freeze and their sockets are delayed: `SEED [ARGUMENT...]`.

The seed determines the freezes, the delays and the examples of Hypothesis. Scheduling is still up
to the system, so a seed makes a failure likely to recur, but not certain.
"""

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
    """Return whether it is runnable. A process that a test has frozen must stay frozen."""
    with suppress(OSError):
        return Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0] == "R"
    return False


def main() -> int:
    """Return the exit code of pytest."""
    seed, *arguments = sys.argv[1:]
    print(f"== To repeat this run, add SEED={seed}", flush=True)
    rng = random.Random(seed)
    examples = ["--hypothesis-profile=random", f"--hypothesis-seed={seed}"]
    command = [sys.executable, "-m", "pytest", *examples, *arguments]
    delays = str(Path(__file__).parent / "delays")
    environment = {**os.environ, "PYTHONPATH": delays, "FLAKES_SEED": seed}
    with subprocess.Popen(command, env=environment) as pytest:
        while pytest.poll() is None:
            time.sleep(rng.expovariate(1 / 0.7))
            running = sorted(filter(is_running, descendants(pytest.pid)))
            frozen = running[int(rng.random() * len(running)) :][:1]
            try:
                send_signal(frozen, signal.SIGSTOP)
                time.sleep(min(rng.expovariate(1 / 0.4), 1.5))
            finally:
                send_signal(frozen, signal.SIGCONT)
    return pytest.returncode


sys.exit(main())
