"""Relays port 8334 to the store at port 8333 of the same address, and spoils the requests that the file `fault` names.

cut: ends the second part of an upload midway. flip: changes a byte of each download.
"""

import asyncio
import contextlib
import sys
from pathlib import Path

SPOILED_AFTER_BYTES = 1 << 20


async def copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, fault: str) -> None:
    passed = 0
    with contextlib.suppress(OSError), contextlib.closing(writer):
        while data := bytearray(await reader.read(1 << 16)):
            passed += len(data)
            if fault and passed > SPOILED_AFTER_BYTES:
                if fault == "cut":
                    return
                data[0] ^= 1
                fault = ""
            writer.write(data)
            await writer.drain()


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    line, fault = await reader.readline(), Path("fault").read_text().strip()
    from_store, to_store = await asyncio.open_connection(sys.argv[1], 8333)
    to_store.write(line)
    await asyncio.gather(
        copy(reader, to_store, fault if fault == "cut" and b"partNumber=2" in line else ""),
        copy(from_store, writer, fault if fault == "flip" else ""),
    )


async def main() -> None:
    await (await asyncio.start_server(relay, sys.argv[1], 8334)).serve_forever()


asyncio.run(main())
