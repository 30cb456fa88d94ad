from wraft.introducer.cli import Options, introducer, read_options


def parse(arguments: list[str]) -> Options:
    return read_options(introducer.make_context("introducer", arguments).params)
