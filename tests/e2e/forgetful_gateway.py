"""A TCP proxy that forgets its connections at SIGUSR1 without closing them, as a NAT gateway does.

Usage: forgetful_gateway.py PORT BROKER_PORT. Prints a line for each connection.
"""
#  SPDX-License-Identifier: MPL-2.0
import asyncio
import signal
import sys

known = set()


async def copy(reader, writer, connection):
    while (data := await reader.read(65536)) and connection in known:
        writer.write(data)
    if connection not in known:
        await asyncio.Event().wait()
    writer.close()


async def accept(reader, writer):
    known.add(writer)
    print("connected", flush=True)
    back, forth = await asyncio.open_connection("127.0.0.1", sys.argv[2])
    await asyncio.gather(copy(reader, forth, writer), copy(back, writer, writer),
                         return_exceptions=True)


async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, known.clear)
    server = await asyncio.start_server(accept, "127.0.0.1", sys.argv[1])
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
