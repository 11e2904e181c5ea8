#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Looks whether what always holds for plans (cts/sched/properties.h) does, for
made-up clusters or the conformance cases.

usage: properties.py [--worst] [FIRST-LAST | FILE...], in the build folder

With --worst: at what follows when an action fails, or its node is lost meanwhile.
With --conformance alone: the conformance cases of tiers 1 and 2 and those of bundles, in
both ways and for exactness. Without arguments: the seeds 1-1000 and, for remote nodes, 139588 and 190001-190100 of
generate.py; for bundles, BUNDLE_SEEDS; and the seeds that have failed. The scenarios look at
themselves (run_sched)."""

import json
import os
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
import generate

PROGRAM = os.path.abspath("cts/sched/run_properties")
HERE = os.path.dirname(os.path.abspath(__file__))
TIER_MAX = 2
BATCH_COUNT = 500
BUNDLE_SEEDS = ["200001-200150", "200275-200275", "200392-200392", "250001-250050"]
# Seeds that have failed, without and with --worst.
FIXED_SEEDS = [128201, 130042, 172901, 195144, 196179, 198535, 230032, 141059, 141080, 176149, 181935,
               124574, 185689, 196601, 408248, 7310795, 7311115, 7311541, 7323464,
               121519, 121811, 121911, 121914, 171054, 171140, 171252, 171345, 171569, 193027,
               112269, 114074, 160712, 163584, 211473, 8006567, 173773, 9002607, 9004595, 9007067, 9012352,
               9012605, 9019799, 177596, 177854, 9104967, 9106497, 9109265, 300364, 308605,
               326173, 331757, 15021551, 15058834, 18012192, 18037819, 189303, 883030911,
               883045885, 887019576, 887020520, 888000261, 889029768, 891041735,
               894019137, 899003515, 899111743, 899208032, 902019448, 902034315, 952016239, 952028690,
               960002070, 960017101, 962015156, 966000569, 973009353, 974012705, 981039415, 983048283,
               1001012759]
FIXED_WORST_SEEDS = [120960, 180046, 196122, 145241, 176026, 196113, 7325039, 300364, 18036462, 18037819,
                     74118759, 899548336, 901002172, 954022246, 964044964, 974003356]


def spans(seeds):
    return [f"{seed}-{seed}" for seed in seeds]


def exceptions():
    """Names of cases for which not everything holds; each has a reason."""
    with open(os.path.join(HERE, "unsettled"), encoding="utf-8") as lines:
        return {line.split()[0] for line in lines
                if line.strip() and not line.startswith("#")}


def conformance():
    corpus = os.path.join(os.environ["MUSTER_CASES"], "conformance")
    with open(os.path.join(corpus, "index.json"), encoding="utf-8") as text:
        return [os.path.join(corpus, "xml", test["name"] + ".xml")
                for test in json.load(text)["tests"]
                if test["tier"] <= TIER_MAX or test["name"].startswith("bundle-")]


def batches(words, folder):
    """Lists of files; those of seeds are made when they are asked for."""
    files = []
    for word in words:
        span = re.fullmatch(r"(\d+)-(\d+)", word)
        if not span:
            files.append(word)
            continue
        for seed in range(int(span[1]), int(span[2]) + 1):
            path = os.path.join(folder, f"seed-{seed}.xml")
            with open(path, "w", encoding="utf-8") as file:
                file.write(ET.tostring(generate.generate(seed),
                                       encoding="unicode"))
            files.append(path)
            if len(files) >= BATCH_COUNT:
                yield files
                for old in os.listdir(folder):
                    os.remove(os.path.join(folder, old))
                files = []
    if files:
        yield files


def main():
    words = sys.argv[1:]
    program = [PROGRAM]
    if words[:1] == ["--worst"]:
        program.append(words.pop(0))
    if sys.argv[1:] == ["--conformance"]:
        rounds = [([PROGRAM, *mode], conformance()) for mode in ([], ["--exact"], ["--worst"])]
    elif any(word.startswith("-") for word in words):
        print(__doc__, file=sys.stderr)
        return 2
    else:
        rounds = [(program, words or ["1-1000", "139588-139588", "190001-190100", *BUNDLE_SEEDS,
                                      *spans(FIXED_SEEDS)])]
    if not sys.argv[1:]:
        rounds.append(([PROGRAM, "--worst"], spans(FIXED_WORST_SEEDS)))
    known = exceptions()
    failed = set()
    looked = set()
    slow = 0
    with tempfile.TemporaryDirectory(prefix="properties-") as folder:
        for program, files in ((program, files) for program, names in rounds
                               for files in batches(names, folder)):
            done = subprocess.run([*program, *files], stdout=subprocess.PIPE,
                                  text=True, timeout=600, check=False)
            *lines, end = done.stdout.splitlines() or [""]
            count = re.fullmatch(r"(\d+) clusters, (\d+) .*", end)
            if not count or int(count[1]) != len(files):
                print(f"properties: {PROGRAM} ended early, with {files[0]} ...")
                return 1
            slow += int(count[2])
            looked |= {os.path.basename(file)[:-4] for file in files}
            for line in lines:
                name = line.split(".xml: ")[0]
                failed.add(name)
                if name not in known:
                    print(line)
    for name in sorted(known & looked - failed):
        print(f"{name}: everything holds; it need not be in unsettled")
    wrong = failed ^ known & looked
    print(f"{len(looked)} clusters, {slow} of them take more than one plan, "
          f"{len(failed & known)} known, {len(wrong)} failed")
    return 1 if wrong or not looked else 0


if __name__ == "__main__":
    sys.exit(main())
