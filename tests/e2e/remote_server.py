#!/usr/bin/env python3
"""remote_server: serves a folder by HTTP, S3 and WebHDFS, and fails on demand.

SPDX-License-Identifier: MPL-2.0

usage: remote_server.py ROOT [--port N] [--key NAME:SECRET] [--session TOKEN]
                             [--login NAME:PASSWORD] [--user NAME] [--delegation TOKEN]
                             [--page N] [--block BYTES] [--tls FILE] [--gateway]

It listens on six ports of 127.0.0.1 (from --port on, else free ones), and prints one line when
it is ready:

    web=http://127.0.0.1:N s3=http://127.0.0.1:N hdfs=webhdfs://127.0.0.1:N data=N,N name2=N

All three see the same files: http://.../a/b, s3://a/b and webhdfs://.../a/b are ROOT/a/b. Every
further line is a request: its service, method, path, status, range and kind of credentials. Files
of any size are sent and received without being kept in memory.

Credentials are checked only if they are given: --key signs S3 requests, --login is for paths of
the web server that begin with /private/, and --user or --delegation for WebHDFS. With --tls, a
file with a certificate and its key, all services use https. With --gateway, a file in HDFS cannot
be renamed to one that exists, and there are neither pages nor GET_BLOCK_LOCATIONS. --page also
limits the pages of a directory. Without --tls, the web server is also a proxy to servers of this
machine. A stored file keeps its content type.

GET /-/fail?on=SERVICE&kind=KIND&times=N&after=BYTES on the web port lets the next N requests for
files fail; with match=TEXT, those whose URL contains the text. SERVICE is web, s3, name, name2
or data (data nodes; with port=N, only one). Of the requests to a name node, only transfers fail
unless there is a match. KINDs:

    400..599   answer with this status          drop     close the connection without an answer
    cut        close it after some bytes        stall    send some bytes, then nothing
    short      a complete answer, but too short  whole   ignore the range
    loop       redirect to the same URL         to=URL   redirect to this URL
    few        at most so many bytes of a range  chunked  the whole file, without its length
    early      other answers before this one, and headers behind the file
    hang       no answer, until the client leaves  lost   do the work, but send no answer
    kerberos   demand a ticket                   none     no failure
    NAMEException  an exception of Hadoop; a data node leaves an incomplete file

With then=change, all files have another version after the failure.

GET /-/hadoop?active=SERVICE makes name, name2 or none the active name node. With open=PATH&size=N,
a file is open for writing, and the name nodes know only so many of its bytes. heal=KIND
withdraws the faults of a kind. tests/platforms/hdfs.sh compares this WebHDFS with Hadoop's.
"""

import argparse
import base64
import contextlib
import email.utils
import hashlib
import hmac
import itertools
import json
import os
import re
import select
import shutil
import socket
import ssl
import string
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, quote, unquote, urlsplit
from xml.sax.saxutils import escape

PART = 1 << 20
faults = []
types = {}
lock = threading.Lock()
epoch = {'version': 0}
hadoop = {'active': 'name', 'open': '', 'size': '0'}
shuffles = itertools.count()


class Refused(Exception):
    """Ends a request with an error answer."""

    def __init__(self, status, code, text):
        super().__init__(text)
        self.status, self.code, self.text = status, code, text


class Server(ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128


class Service(BaseHTTPRequestHandler):
    """What the services share. A subclass answers in `serve`."""

    protocol_version = 'HTTP/1.1'
    disable_nagle_algorithm = True
    service = ''

    def handle_one_request(self):
        try:
            super().handle_one_request()
        except (ConnectionError, TimeoutError):
            self.close_connection = True

    def answer(self):
        self.url = urlsplit(self.path)
        self.query = dict(parse_qsl(self.url.query, keep_blank_values=True))
        self.left = int(self.headers.get('Content-Length') or 0)
        self.fault = {}
        try:
            self.serve()
        except Refused as why:
            self.skip()
            self.refuse(why)
        except FileNotFoundError:
            self.skip()
            self.refuse(Refused(404, 'NoSuchKey', 'File does not exist: ' + self.url.path))

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = answer

    def log_message(self, *_):
        pass

    def log_request(self, code='-', size='-'):
        kind = self.headers.get('Authorization', '-').split(' ')[0]
        with lock:  # print writes each word separately
            print(self.service, self.command, self.path, int(code), self.headers.get('Range', '-'),
                  kind, flush=True)

    def skip(self):
        """Reads the rest of the request, so that the connection can be used again."""
        while self.left > 0:
            self.left -= len(self.rfile.read(min(self.left, PART))) or self.left

    def receive(self, file):
        """Writes the body of the request to a file."""
        digest = hashlib.md5()
        while self.left > 0:
            part = self.rfile.read(min(self.left, PART))
            if not part:
                raise ConnectionError
            self.left -= len(part)
            digest.update(part)
            file.write(part)
        return digest.hexdigest()

    def say(self, status, text='', kind='text/plain', **headers):
        body = text.encode()
        if self.fault.get('kind') == 'lost':
            raise ConnectionError
        self.send_response(status)
        self.send_header('Content-Type', kind)
        self.send_header('Content-Length', str(len(body)))
        for name, value in headers.items():
            self.send_header(name.replace('_', '-'), value)
        self.end_headers()
        if self.command != 'HEAD':
            self.wfile.write(body)

    def refuse(self, why):
        self.say(why.status, why.text + '\n')

    def local(self, path):
        """Returns the file of a path, which cannot lead out of the folder."""
        parts = [part for part in unquote(path).split('/') if part not in ('', '.', '..')]
        return os.path.join(self.server.options.root, *parts)

    def fail(self, usual=True):
        """Applies the next fault for this service. Returns False if the request is done."""
        port = str(self.server.server_port)
        with lock:
            for fault in faults:
                if (fault['on'] == self.service and fault['match'] in self.path
                        and (usual or fault['match']) and fault.get('port', port) == port):
                    self.fault = fault
                    fault['times'] -= 1
                    if fault['times'] == 0:
                        faults.remove(fault)
                    break
        kind = self.fault.get('kind', '')
        if kind.isdigit():
            raise Refused(int(kind), 'Injected', 'failed on demand')
        if kind == 'kerberos':
            self.say(401, '<html></html>', 'text/html', WWW_Authenticate='Negotiate')
            return False
        if kind == 'hang':
            self.connection.recv(1)
        if kind in ('drop', 'hang'):
            self.close_connection = True
            self.connection.shutdown(2)
            return False
        if kind in ('loop', 'to'):
            host = self.headers['Host']
            self.skip()
            self.say(307, Location=self.fault['to'] or f'http://{host}{self.path}')
            return False
        return True

    def send_chunked(self, file):
        """Sends a file in chunks, so that its length is not known before its end."""
        self.send_response(200)
        self.send_header('Transfer-Encoding', 'chunked')
        self.end_headers()
        while self.command != 'HEAD' and (part := file.read(50000)):
            self.wfile.write(b'%x\r\n%s\r\n' % (len(part), part))
        self.wfile.write(b'0\r\nETag: "behind"\r\nContent-Range: bytes 7-8/9\r\n\r\n')

    def span(self, size):
        """Returns the first byte and the end of the wanted range, and the status."""
        wanted = re.fullmatch(r'bytes=(\d+)-(\d*)', self.headers.get('Range', ''))
        if not wanted or self.fault.get('kind') == 'whole':
            return 0, size, 200
        first = int(wanted[1])
        end = min(size, int(wanted[2]) + 1 if wanted[2] else size)
        if self.fault.get('kind') == 'few':
            end = min(end, first + int(self.fault['after']))
        return first, end, 206 if first < size else 416

    def send_file(self, path, span=None):
        with open(path, 'rb') as file:
            about = os.fstat(file.fileno())
            first, end, status = span or self.span(about.st_size)
            if status == 416:
                raise Refused(416, 'InvalidRange', 'The requested range cannot be satisfied')
            after = int(self.fault.get('after', 0))
            kind = self.fault.get('kind')
            if kind == 'chunked':
                self.send_chunked(file)
                return
            if kind == 'early':
                self.wfile.write(b'HTTP/1.1 103 Early Hints\r\nETag: "early"\r\n\r\n')
            size = min(after, end - first) if kind == 'short' else end - first
            self.send_response(status)
            self.send_header('Content-Length', str(size))
            self.send_header('Content-Type', types.get(path, 'text/plain'))
            if self.service != 'data':
                version = f'{about.st_mtime_ns:x}-{about.st_size:x}-{epoch["version"]}'
                self.send_header('ETag', f'"{version}"')
                modified = email.utils.formatdate(about.st_mtime, usegmt=True)
                self.send_header('Last-Modified', modified)
            if status == 206:
                self.send_header('Content-Range', f'bytes {first}-{end - 1}/{about.st_size}')
            self.end_headers()
            if self.command == 'HEAD' or size == 0:
                return
            if self.fault.get('then') == 'change':
                epoch['version'] += 1
            sent = min(after, size) if kind in ('cut', 'stall') else size
            if sent > 0:
                self.connection.sendfile(file, first, sent)
            if kind == 'stall':
                self.connection.recv(1)
            if kind in ('cut', 'stall'):
                self.close_connection = True
                self.connection.shutdown(2)


class Web(Service):
    """A web server, and the control of the faults."""

    service = 'web'

    def do_CONNECT(self):
        """Connects a client with a server of this machine, as proxies do for https."""
        self.fault, self.left = {}, 0
        self.close_connection = True
        try:
            self.fail()
        except Refused as why:
            self.refuse(why)
            return
        with socket.create_connection(('127.0.0.1', int(self.path.split(':')[1]))) as server:
            self.wfile.write(b'HTTP/1.1 200 Connection established\r\nETag: "proxy"\r\n\r\n')
            ends = {self.connection: server, server: self.connection}
            while True:
                for end in select.select(list(ends), [], [])[0]:
                    if not (part := end.recv(PART)):
                        return
                    ends[end].sendall(part)

    def serve(self):
        options = self.server.options
        if self.url.path == '/-/fail':
            fault = {'kind': 'cut', 'times': 1, 'to': '', 'on': 'web', 'match': '', **self.query}
            fault['times'] = int(fault['times'])
            if fault['to']:
                fault['kind'] = 'to'
            with lock:
                faults.append(fault)
            self.say(200)
            return
        if self.url.path == '/-/hadoop':
            with lock:
                hadoop.update(self.query)
                if 'heal' in self.query:
                    faults[:] = [each for each in faults if each['kind'] != self.query['heal']]
            self.say(200)
            return
        login = 'Basic ' + base64.b64encode(options.login.encode()).decode()
        if self.url.path.startswith('/private/') and self.headers.get('Authorization') != login:
            raise Refused(401, '', 'who are you? see http://host/x?signature=secret')
        if self.command not in ('GET', 'HEAD'):
            raise Refused(405, '', 'only GET and HEAD')
        path = self.local(self.url.path)
        if not os.path.isfile(path):
            raise Refused(404, '', 'not found')
        if self.fail():
            self.send_file(path)


class S3(Service):
    """An object store. Buckets are the folders of the root."""

    service = 's3'

    def refuse(self, why):
        about = {'x_amz_bucket_region': 'eu-north-1'} if why.status == 301 else {}
        self.say(why.status, f'<?xml version="1.0"?><Error><Code>{why.code}</Code>'
                 f'<Message>{escape(why.text)}</Message></Error>', 'application/xml', **about)

    def verify(self):
        """Checks the signature of the request (AWS Signature, version 4)."""
        name, secret = self.server.options.key.split(':')
        given = self.headers.get('Authorization', '')
        found = re.fullmatch(r'AWS4-HMAC-SHA256 Credential=([^/]+)/(\d+)/([^/]+)/s3/aws4_request, *'
                             r'SignedHeaders=([^,]+), *Signature=([0-9a-f]{64})', given)
        if not found:
            raise Refused(403, 'AccessDenied', 'Access Denied')
        if found[1] != name:
            raise Refused(403, 'InvalidAccessKeyId', 'The access key does not exist')
        signed = found[4].split(';')
        payload = self.headers.get('x-amz-content-sha256')
        if not payload or not {'host', 'x-amz-date', 'x-amz-content-sha256'} <= set(signed):
            raise Refused(400, 'InvalidRequest', 'Missing required header for this request')
        pairs = sorted((quote(key, safe='-_.~'), quote(value, safe='-_.~')) for key, value
                       in parse_qsl(self.url.query.replace('+', '%2B'), keep_blank_values=True))
        lines = [self.command, quote(unquote(self.url.path), safe='/-_.~'),
                 '&'.join(f'{key}={value}' for key, value in pairs)]
        lines += [f'{header}:{" ".join(self.headers[header].split())}' for header in signed]
        lines += ['', found[4], payload]
        scope = f'{found[2]}/{found[3]}/s3/aws4_request'
        text = '\n'.join(['AWS4-HMAC-SHA256', self.headers['x-amz-date'], scope,
                          hashlib.sha256('\n'.join(lines).encode()).hexdigest()])
        key = ('AWS4' + secret).encode()
        for word in scope.split('/') + [text]:
            key = hmac.new(key, word.encode(), hashlib.sha256).digest()
        if key.hex() != found[5]:
            raise Refused(403, 'SignatureDoesNotMatch', 'The signature does not match')
        session = self.server.options.session
        if session and self.headers.get('x-amz-security-token') != session:
            raise Refused(400, 'InvalidToken', 'The provided token is malformed')

    def serve(self):
        if self.server.options.key:
            self.verify()
        _, bucket, *key = unquote(self.url.path).split('/', 2)
        if not os.path.isdir(self.local(bucket)):
            raise Refused(404, 'NoSuchBucket', 'The specified bucket does not exist')
        if not self.fail():
            return
        if not key or not key[0]:
            self.list_uploads(bucket) if 'uploads' in self.query else self.list_keys(bucket)
        elif 'uploads' in self.query or 'uploadId' in self.query:
            self.upload(bucket, key[0])
        elif self.command == 'PUT':
            self.store(self.local(self.url.path))
        elif self.command == 'DELETE':
            os.unlink(self.local(self.url.path))
            self.say(204)
        else:
            path = self.local(self.url.path)
            if not os.path.isfile(path):
                raise Refused(404, 'NoSuchKey', 'The specified key does not exist.')
            self.send_file(path)

    def store(self, path):
        """Writes the body of the request to a file, which appears when it is complete."""
        os.makedirs(os.path.dirname(path), exist_ok=True)
        hidden = os.path.join(self.server.uploads, uuid.uuid4().hex)
        try:
            with open(hidden, 'wb') as file:
                version = self.receive(file)
            if self.fault.get('kind') == 'stall':
                self.connection.recv(1)
                raise ConnectionError
            os.replace(hidden, path)
            types[path] = self.headers.get('Content-Type')
        except ConnectionError:
            os.unlink(hidden)
            raise
        self.say(200, ETag=f'"{version}"')

    def list_keys(self, bucket):
        root = self.local(bucket)
        prefix = self.query.get('prefix', '')
        mark = self.query.get('delimiter')
        items = {}
        for folder, _, names in os.walk(os.path.join(root, os.path.dirname(prefix))):
            for name in names:
                path = os.path.join(folder, name)
                key = os.path.relpath(path, root)
                cut = key.find(mark, len(prefix)) if mark else -1
                if key.startswith(prefix):
                    items[key if cut < 0 else key[:cut + 1]] = None if cut >= 0 else path
        after = base64.b64decode(self.query.get('continuation-token', '')).decode()
        names = sorted((key for key in items if key > after), key=str.encode)
        page = names[:self.server.options.page]
        encoded = self.query.get('encoding-type') == 'url'
        text = ('<?xml version="1.0"?>'
                '<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">')
        for key in page:
            shown = quote(key, safe='/').replace('%20', '+') if encoded else escape(key)
            text += (f'<Contents><Key>{shown}</Key><Size>{os.path.getsize(items[key])}</Size>'
                     '<Owner><ID>1</ID></Owner></Contents>' if items[key] else
                     f'<CommonPrefixes><Prefix>{shown}</Prefix></CommonPrefixes>')
        more = len(names) > len(page)
        text += f'<IsTruncated>{str(more).lower()}</IsTruncated>'
        if more:
            token = base64.b64encode(page[-1].encode()).decode()
            text += f'<NextContinuationToken>{token}</NextContinuationToken>'
        text += '<EncodingType>url</EncodingType>' if encoded else ''
        self.say(200, text + '</ListBucketResult>', 'application/xml')

    def list_uploads(self, bucket):
        text = '<ListMultipartUploadsResult>'
        for name in os.listdir(self.server.uploads):
            path = os.path.join(self.server.uploads, name, 'key')
            try:
                with open(path, encoding='utf-8') as file:
                    key = file.read()
                begun = time.strftime('%Y-%m-%dT%H:%M:%S.000Z', time.gmtime(os.stat(path).st_mtime))
            except (FileNotFoundError, NotADirectoryError):
                continue
            if key.startswith(bucket + '/' + self.query.get('prefix', '')):
                text += (f'<Upload><Key>{escape(key[len(bucket) + 1:])}</Key>'
                         f'<UploadId>{name}</UploadId><Initiated>{begun}</Initiated></Upload>')
        self.say(200, text + '</ListMultipartUploadsResult>', 'application/xml')

    def upload(self, bucket, key):
        """Starts, continues, completes or aborts an upload in parts."""
        name = self.query.get('uploadId') or uuid.uuid4().hex
        folder = os.path.join(self.server.uploads, os.path.basename(name))
        if 'uploadId' not in self.query:
            os.mkdir(folder)
            types[folder] = self.headers.get('Content-Type')
            with open(os.path.join(folder, 'key'), 'w', encoding='utf-8') as file:
                file.write(f'{bucket}/{key}')
            self.say(200, f'<InitiateMultipartUploadResult><UploadId>{name}</UploadId>'
                     '</InitiateMultipartUploadResult>', 'application/xml')
            return
        if not os.path.isdir(folder):
            raise Refused(404, 'NoSuchUpload', 'The specified upload does not exist')
        if self.command == 'PUT':
            self.store(os.path.join(folder, self.query['partNumber']))
            return
        if self.command == 'POST':
            body = self.rfile.read(self.left).decode()
            self.left = 0
            path = self.local(self.url.path)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(os.path.join(folder, 'whole'), 'wb') as whole:
                for number in re.findall(r'<PartNumber>(\d+)</PartNumber>', body):
                    with open(os.path.join(folder, number), 'rb') as part:
                        shutil.copyfileobj(part, whole, PART)
            os.replace(os.path.join(folder, 'whole'), path)
            types[path] = types[folder]
        shutil.rmtree(folder)
        self.say(200, '<CompleteMultipartUploadResult></CompleteMultipartUploadResult>'
                 if self.command == 'POST' else '', 'application/xml')


class Hadoop(Service):
    """What the name nodes and the data nodes share."""

    def refuse(self, why):
        packages = {'FileNotFoundException': 'java.io', 'IOException': 'java.io',
                    'IllegalArgumentException': 'java.lang', 'SecurityException': 'java.lang'}
        name = 'FileNotFoundException' if why.status == 404 else why.code
        about = {'exception': name, 'message': why.text,
                 'javaClassName': packages.get(name, 'org.apache.hadoop.ipc') + '.' + name}
        self.say(why.status, json.dumps({'RemoteException': about}), 'application/json')

    def tell(self, value):
        self.say(200, json.dumps(value), 'application/json')

    def throw(self):
        """Raises the exception of a fault. That of a data node has the name node's stack trace."""
        name = self.fault.get('kind', '')
        if name.endswith('Exception'):
            trace = '\n\tat org.apache.hadoop.Any.call(Any.java:1)' * (self.service == 'data')
            raise Refused(404 if name == 'FileNotFoundException' else 403, name,
                          'failed on demand' + trace)

    def check_active(self, service):
        if hadoop['active'] != service:
            raise Refused(403, 'StandbyException',
                          'Operation category READ is not supported in state standby')

    def serve(self):
        options = self.server.options
        who = {'user.name': options.user, 'delegation': options.delegation}
        if any(who.values()) and not any(self.query.get(name) == value
                                         for name, value in who.items() if value):
            token = self.query.get('delegation', '')
            raise Refused(401, 'SecurityException', f'Authentication required, not {token}')
        if not self.url.path.startswith('/webhdfs/v1/'):
            raise Refused(404, '', 'not WebHDFS')
        #  Hadoop's client sends characters outside ASCII as they are
        self.name = unquote(self.url.path[len('/webhdfs/v1'):].encode('latin-1'))
        self.file = self.local(quote(self.name))
        self.operate(self.query.get('op', '').upper())


class Name(Hadoop):
    """A name node of WebHDFS."""

    service = 'name'

    def operate(self, operation):
        if not self.fail(usual=operation in ('OPEN', 'CREATE')):
            return
        self.throw()
        if operation != 'CREATE':  # a standby redirects an upload, too
            self.check_active(self.service)
        serve = getattr(self, 'on_' + operation.lower(), None)
        gateway = self.server.options.gateway
        if not serve or gateway and operation in ('LISTSTATUS_BATCH', 'GET_BLOCK_LOCATIONS'):
            raise Refused(400, 'IllegalArgumentException',
                          'Invalid value for webhdfs parameter "op"')
        if os.path.isfile(os.path.dirname(self.file)):
            raise Refused(403, 'AccessControlException',
                          os.path.dirname(self.name) + ' (is not a directory)')
        optional = operation in ('CREATE', 'DELETE') or gateway and operation == 'RENAME'
        if not optional and not os.path.exists(self.file):
            raise Refused(404, '', 'File does not exist: ' + self.name)
        serve()

    def on_open(self):
        #  As in Hadoop, an address stands for any node there, and a port would be the one for
        #  transfers between nodes, which no URL names
        avoided = self.query.get('excludedatanodes', '').split(',').count('127.0.0.1')
        left = [f'127.0.0.1:{port}' for port in self.server.nodes][avoided:]
        if not left:
            raise Refused(403, 'IOException', 'No active nodes contain this block')
        http = 'https' if self.server.options.tls else 'http'
        path = quote(self.path.encode('latin-1'), safe=string.punctuation)
        self.say(307, Location=f'{http}://{left[0]}{path}&namenoderpcaddress={self.service}')

    on_create = on_open

    def on_getfilestatus(self):
        self.tell({'FileStatus': self.about('')})

    def on_liststatus(self):
        self.tell(self.statuses(self.names()))

    def on_liststatus_batch(self):
        after = self.query.get('startafter')
        names = [name for name in self.names() if after is None or name > after]
        page = names[:self.server.options.page]
        self.tell({'DirectoryListing': {'partialListing': self.statuses(page),
                                        'remainingEntries': len(names) - len(page)}})

    def on_getfileblocklocations(self):
        self.tell({'BlockLocations': {'BlockLocation': [
            {'offset': at, 'length': size, 'hosts': hosts, 'corrupt': False, 'cachedHosts': [],
             'names': [host + ':9866' for host in hosts], 'storageTypes': ['DISK'] * len(hosts),
             'topologyPaths': [f'/default-rack/{host}:9866' for host in hosts]}
            for at, size, hosts in self.blocks()]}})

    def on_get_block_locations(self):
        blocks = [{'startOffset': at, 'isCorrupt': False, 'cachedLocations': [],
                   'block': {'blockPoolId': 'BP-1', 'blockId': at, 'numBytes': size,
                             'generationStamp': 1},
                   'blockToken': {'urlString': 'AAAAAA'},
                   'locations': [{'hostName': host, 'ipAddr': '127.0.0.1', 'xferPort': 9866,
                                  'infoPort': 9864, 'ipcPort': 9867} for host in hosts]}
                  for at, size, hosts in self.blocks()]
        is_open = self.name == hadoop['open']
        self.tell({'LocatedBlocks': {
            'fileLength': self.about('')['length'], 'locatedBlocks': blocks,
            'lastLocatedBlock': blocks[-1] if blocks else None, 'isUnderConstruction': is_open,
            'isLastBlockComplete': not is_open}})

    def on_delete(self):
        exists = os.path.exists(self.file)
        if os.path.isdir(self.file):
            (shutil.rmtree if self.query.get('recursive') == 'true' else os.rmdir)(self.file)
        elif exists:
            os.unlink(self.file)
        self.tell({'boolean': exists})

    def on_rename(self):
        target = self.local(quote(self.query['destination']))
        if 'renameoptions' in self.query and not self.server.options.gateway:
            os.replace(self.file, target)
            self.say(200)
            return
        done = os.path.exists(self.file) and not os.path.exists(target)
        if done:
            os.rename(self.file, target)
        self.tell({'boolean': done})

    def names(self):
        return sorted(os.listdir(self.file)) if os.path.isdir(self.file) else ['']

    def statuses(self, names):
        found = []
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # renamed meanwhile
                found.append(self.about(name))
        return {'FileStatuses': {'FileStatus': found}}

    def about(self, name):
        path = os.path.join(self.file, name) if name else self.file
        about = os.stat(path)
        folder = os.path.isdir(path)
        size = int(hadoop['size']) if path == self.local(quote(hadoop['open'])) else about.st_size
        modified = about.st_mtime_ns // 1000000 + epoch['version']
        return {'pathSuffix': name, 'type': 'DIRECTORY' if folder else 'FILE',
                'length': 0 if folder else size, 'fileId': about.st_ino,
                'modificationTime': modified, 'accessTime': 0 if folder else modified,
                'blockSize': 0 if folder else self.server.options.block,
                'replication': 0 if folder else 2, 'childrenNum': 0, 'storagePolicy': 0,
                'owner': 'ann', 'group': 'supergroup', 'permission': '755' if folder else '644'}

    def blocks(self):
        """Returns the offset, size and hosts of each block. Their order changes, as in Hadoop."""
        size, step = self.about('')['length'], self.server.options.block
        order = 1 if next(shuffles) % 3 else -1
        return [(at, min(step, size - at), [f'node{at // step % 2 + 1}', 'node3'][::order])
                for at in range(0, size, step)]


class OtherName(Name):
    """The second name node."""

    service = 'name2'


class Data(Hadoop):
    """A data node of WebHDFS."""

    service = 'data'

    def receive_chunks(self, file):
        """Writes a body of unknown length to a file, as Hadoop's client sends it."""
        while size := int(self.rfile.readline(), 16):
            file.write(self.rfile.read(size))
            self.rfile.readline()
        self.rfile.readline()

    def operate(self, operation):
        if not self.fail():
            return
        self.check_active(self.query.get('namenoderpcaddress'))
        if operation == 'OPEN':
            self.throw()
            size = os.path.getsize(self.file)
            first = int(self.query.get('offset', 0))
            if first > size:
                raise Refused(403, 'IOException', f'Offset={first} out of the range [0, {size})')
            end = min(size, first + int(self.query.get('length', size)))
            self.send_file(self.file, (first, end, 200))
        elif operation == 'CREATE' and self.command == 'PUT':
            if '//' in self.name or ':' in self.name:
                raise Refused(400, 'InvalidPathException', 'Invalid path name ' + self.name)
            os.makedirs(os.path.dirname(self.file), exist_ok=True)
            with open(self.file, 'wb') as file:
                self.throw()
                self.receive(file)
                if self.headers.get('Transfer-Encoding') == 'chunked':
                    self.receive_chunks(file)
            self.say(201)
        else:
            raise Refused(400, 'IllegalArgumentException', 'Invalid operation')


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('root')
    for name in ('key', 'session', 'login', 'user', 'delegation', 'tls'):
        parser.add_argument('--' + name, default='')
    parser.add_argument('--port', type=int, default=0)
    parser.add_argument('--page', type=int, default=1000)
    parser.add_argument('--block', type=int, default=128 << 20)
    parser.add_argument('--gateway', action='store_true')
    options = parser.parse_args()
    uploads = os.path.join(options.root, '.uploads')
    os.makedirs(uploads, exist_ok=True)
    servers = []
    for number, service in enumerate((Web, S3, Name, Data, Data, OtherName)):
        server = Server(('127.0.0.1', options.port and options.port + number), service)
        server.options, server.uploads = options, uploads
        servers.append(server)
    if options.tls:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(options.tls)
        for server in servers:
            server.socket = tls.wrap_socket(server.socket, server_side=True,
                                            do_handshake_on_connect=False)
    http, hdfs = ('https', 'swebhdfs') if options.tls else ('http', 'webhdfs')
    web, store, name, *nodes, other = [server.server_port for server in servers]
    servers[2].nodes = servers[5].nodes = nodes
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    print(f'web={http}://127.0.0.1:{web} s3={http}://127.0.0.1:{store} '
          f'hdfs={hdfs}://127.0.0.1:{name} data={nodes[0]},{nodes[1]} name2={other}',
          flush=True)
    threading.Event().wait()


if __name__ == '__main__':
    sys.exit(main())
