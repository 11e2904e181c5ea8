# SPDX-License-Identifier: GPL-2.0-or-later
---
namespace: muster
name: cluster
version: 0.5.0
description: Install, form and configure Muster high-availability clusters
readme: README.md
authors: [Muster developers]
license: [GPL-2.0-or-later]
repository: ""
tags: [infrastructure, linux]
