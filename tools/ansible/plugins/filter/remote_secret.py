# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
name: remote_secret
short_description: Derive the secret that admits only remote nodes
description:
  - Returns what C(muster cluster add --print-remote-secret) prints. It runs on the control node, so
    the cluster's secret does not reach a remote node.
author: Muster developers
options:
  _input: {type: str, required: true, description: The secret of the cluster nodes.}
"""

EXAMPLES = """
secret: "{{ vault_muster_secret | muster.cluster.remote_secret }}"
"""

RETURN = """
_value: {type: str, description: The secret for remote nodes.}
"""

import hashlib
import hmac
from collections.abc import Callable


def derive_remote_secret(secret: object) -> str:
    """The control node has no Muster, so this repeats tools/setup/channel.c and secret.c."""
    text = str(secret).removeprefix("\ufeff").encode().strip()
    key = hashlib.pbkdf2_hmac("sha256", text, b"muster cluster join", 200000)
    return "muster-remote-join:" + hmac.new(key, b"muster remote join", "sha256").hexdigest()


class FilterModule:
    def filters(self) -> dict[str, Callable[[object], str]]:
        return {"remote_secret": derive_remote_secret}
