# SPDX-License-Identifier: GPL-2.0-or-later
"""A management controller for a test machine: OpenIPMI's simulator, which really cuts the power.

Power on only changes the reported state. The test boots the machine when it wants it back."""

import shutil
import subprocess
import tempfile

LAN = """name "bmc"
set_working_mc 0x20
startlan 1
  addr {address} 623
  priv_limit admin
  allowed_auths_admin md5
  guid 00112233445566778899aabbccddeeff
endlan
chassis_control "/bin/sh {directory}/chassis {directory}"
user 2 true "fence" "secret" admin 10 md5
"""
EMULATOR = """mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
mc_enable 0x20
"""
CHASSIS = """cd "$1"
case "$2 $3 $4" in
"get power "*) echo "power:$(cat power)" ;;
"set power "*)
    [ "$4" = 1 ] || [ ! -s pid ] || { kill -9 "$(cat pid)"; : >pid; }
    echo "$4" >power ;;
esac
"""


class Bmc:
    """Answers at 'address' in the network of process 'network_pid', as fence with secret."""

    def __init__(self, network_pid: int, address: str) -> None:
        self.directory = tempfile.mkdtemp(prefix="muster-bmc.")
        self.write("lan.conf", LAN.format(address=address, directory=self.directory))
        self.write("bmc.emu", EMULATOR)
        self.write("chassis", CHASSIS)
        self.write("power", "1")
        inside = ["nsenter", "-t", str(network_pid), "-n"]
        subprocess.run([*inside, "ip", "address", "add", f"{address}/24", "dev", "ring"],
                       check=True)
        self.process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", *inside, "ipmi_sim", "-n", "-c", "lan.conf",
             "-f", "bmc.emu", "-s", "."], cwd=self.directory, stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL)

    def write(self, name: str, text: str) -> None:
        with open(f"{self.directory}/{name}", "w", encoding="ascii") as file:
            file.write(text)

    def connect(self, pid: int | None) -> None:
        """Names the first process of the machine; None while it is down."""
        self.write("pid", str(pid or ""))

    def end(self) -> None:
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory)
