# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_rule, iso8601 and crm_error."""

import random
from datetime import datetime, timedelta

from calls import EMPTY, Call, Sequence
from spelling import common_options, option

TOOLS = ["crm_rule", "iso8601", "crm_error"]
UNTESTED: dict[str, str] = {}

BAD_DATES = ["", "junk", "2019-13-01", "2019-02-29", "2020-04-31 10:00:00Z", "2019-366", "2019-W53-1",
             "2020-W10-8", "2020-01-01 25:00:00Z", "2020-01-01T24:00:01Z", "2020-01-01 10:61:00Z",
             "2020-01-01 10:00:61Z", "2020-01-01 10:00:00 +25:00", "20200145T10", "2020", "2020-00-10"]
BAD_DURATIONS = ["", "P", "1D", "P1", "P1X", "PD", "P1DM", "PT1.5H", "p1d", "P1d"]
SPEC_FIELDS = {"months": 12, "monthdays": 31, "hours": 23, "minutes": 59, "seconds": 59, "yeardays": 366,
               "weeks": 53, "weekdays": 7, "moon": 7}


def moment(rng: random.Random) -> datetime:
    """Mostly near the end of a month or a year."""
    first = datetime(rng.choice([1970, 1999, 2000, 2004, 2009, 2015, 2016, 2020, 2021, 2038, 2040, 2100]),
                     rng.choice([1, 1, 3, 3, *range(1, 13)]), 1)
    return first + timedelta(days=rng.choice([-3, -2, -1, -1, 0, 0, 1, 2, 14]),
                             seconds=rng.choice([0, 0, 1800, 86399, rng.randrange(86400)]))


def date(rng: random.Random) -> str:
    if rng.random() < 0.1:
        return rng.choice([*BAD_DATES, "epoch", "EPOCH", "2020-1-5", "2020-02-28 24:00:00Z", "T10:30:00Z",
                           "10:30:00 +01:00"])
    when = moment(rng)
    day = when.strftime(rng.choice(["%Y-%m-%d"] * 4 + ["%Y%m%d", "%Y-%j", "%G-W%V-%u"]))
    if rng.random() < 0.25:
        return day
    return day + when.strftime(rng.choice([" %H:%M:%S"] * 4 + ["T%H:%M:%S", "T%H%M%S", " %H:%M"])) + rng.choice(
        ["", "Z", "Z", " Z", " +01:00", " -05:30", " +12:00", " -0800", " +02"] * 4 + ["+02:00"])


def duration(rng: random.Random) -> str:
    if rng.random() < 0.08:
        return rng.choice(BAD_DURATIONS)
    sign = rng.choice(["", "", "-"])
    units = sorted(rng.sample(range(7), rng.choice([1, 1, 1, 2, 3])))
    parts = [(unit, f"{sign}{rng.choice([0, 1, 1, 1, 2, 3, 12, 36, 90])}{'YMWDHMS'[unit]}") for unit in units]
    time = "".join(part for unit, part in parts if unit > 3)
    mark = "T" if time and ("M" in time or rng.random() < 0.8) else ""
    return "P" + "".join(part for unit, part in parts if unit <= 3) + mark + time


def iso8601(rng: random.Random) -> Call:
    argv = ["iso8601"]
    commands = rng.choice(["d", "d", "dD", "dD", "dD", "D", "p", "p", "n", "nD", "dp", "dDp", "dE", "dDE"])
    if "n" in commands:
        argv += option(rng, "-n --now")
    if "d" in commands:
        argv += option(rng, "-d --date", "2020-01-31 12:00:00Z" if "E" in commands else date(rng))
    if "D" in commands:
        argv += option(rng, "-D --duration", rng.choice(["P1M", "P29D", "PT1H"]) if "E" in commands else duration(rng))
    if "p" in commands:
        forms = rng.choice([(date, date), (date, duration), (date, duration), (duration, date), (duration, date),
                            (duration, duration), (date,), (duration,)])
        argv += option(rng, "-p --period", "/".join(form(rng) for form in forms))
    if "E" in commands:
        argv += option(rng, "-E --expected", rng.choice(["2020-01-31 12:00:00Z", "2020-02-29 12:00:00Z",
                                                         "2020-W05-5 12:00:00Z", "1580472000"]))
    for names in ("-s --seconds", "-S --epoch", "-L --local", "-O --ordinal", "-W --week"):
        # The seconds since the year 1 would change between two runs.
        if rng.random() < 0.17 and not (names[1] == "s" and ("n" in commands or "p" in commands)):
            argv += option(rng, names)
    return Call(argv + common_options(rng, has_formats=False), env={"TZ": rng.choice(["UTC", "UTC", "IST-5:30"])})


def expression(rng: random.Random, name: str) -> str:
    head = f'<date_expression id="{name}" operation='
    start, end = sorted(moment(rng).strftime(rng.choice(["%F", "%F %TZ", "%F %T +02:00"])) for _ in range(2))
    year = moment(rng).year
    years = rng.choice([f"{year}", f"{year}-{year + 30}", f"{year}-", f"-{year}", "2000-2100"])
    fields = "".join(f' {field}="{rng.choice(["", "1-"])}{rng.randint(1, SPEC_FIELDS[field])}"'
                     for field in rng.sample(sorted(SPEC_FIELDS), rng.choice([0, 0, 1, 2])))
    span = rng.choice(["years", "months", "weeks", "hours"])
    return rng.choice([
        f'{head}"gt" start="{start}"/>', f'{head}"lt" end="{end}"/>', f'{head}"in_range" start="{start}"/>',
        f'{head}"in_range" end="{end}"/>', f'{head}"in_range" start="{start}" end="{end}"/>',
        f'{head}"in_range" start="{start}"><duration id="{name}-d" {span}="{rng.randint(1, 40)}"/></date_expression>',
        f'{head}"date_spec"><date_spec id="{name}-s" years="{years}"{fields}/></date_expression>',
        f'{head}"date_spec"><date_spec id="{name}-s" years="{years}"{fields}/></date_expression>',
        f'{head}"date_spec"><date_spec id="{name}-s"{fields}/></date_expression>', f'{head}"gt" start="junk"/>',
        f'<expression id="{name}" attribute="#uname" operation="eq" value="east"/>'])


def rules_cib(rng: random.Random) -> str:
    def rule(name: str) -> str:
        parts = "".join(expression(rng, f"{name}-{i}") for i in range(rng.choice([1, 1, 1, 1, 2])))
        return f'<rule id="{name}" score="1">{parts}</rule>'

    return EMPTY.replace("<resources/>", (
        '<resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">'
        f'<meta_attributes id="meta">{rule("r0")}</meta_attributes></primitive></resources>')).replace(
        "<constraints/>", "<constraints>" + "".join(
            f'<rsc_location id="l{i}" rsc="web">{rule(f"r{i}")}</rsc_location>'
            for i in range(1, 5)) + "</constraints>")


def crm_rule(rng: random.Random) -> Call:
    argv = ["crm_rule"] + (option(rng, "-c --check") if rng.random() < 0.97 else [])
    for _ in range(rng.choice([1] * 12 + [0, 2, 2, 3])):
        argv += option(rng, "-r --rule", rng.choice(["r0", "r1", "r2", "r3", "r4"] * 3 + ["nosuch", "web"]))
    if rng.random() < 0.6:
        argv += option(rng, "-d --date", date(rng))
    source = rng.choice([""] * 8 + ["-", rules_cib(rng)])
    argv += option(rng, "-X --xml-text", source) if source else []
    return Call(argv + common_options(rng), stdin=rng.choice([rules_cib(rng)] * 5 + [""]),
                env={"CIB_file": "nosuch.xml"} if rng.random() < 0.02 else {})


def crm_error(rng: random.Random) -> Call:
    argv = ["crm_error"]
    for names, share in (("-n --name", 0.5), ("-l --list", 0.1), ("-X --exit", 0.3), ("-r --rc", 0.3)):
        argv += option(rng, names) if rng.random() < share else []
    codes = [str(rng.choice([rng.randrange(135), rng.randrange(256), rng.randrange(200, 220),
                             -rng.randrange(1000, 1040), -rng.randrange(220)]))
             for _ in range(rng.choice([0, 1, 1, 1, 1, 3]))]
    return Call(argv + common_options(rng) + (["--"] if rng.random() < 0.8 else []) + codes)


def generate(rng: random.Random) -> Sequence:
    return Sequence(rules_cib(rng), [rng.choice([iso8601, iso8601, crm_rule, crm_rule, crm_error])(rng)
                                     for _ in range(10)])
