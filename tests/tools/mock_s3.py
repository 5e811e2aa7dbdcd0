"""A strict S3 on loopback with one bucket: it checks signatures and checksums, and can play other services' habits."""

import base64
import hashlib
import hmac
import http.server
import re
import threading
import urllib.parse
from xml.sax.saxutils import escape

BUCKET, ACCESS_KEY, SECRET_KEY = "bucket", "graft", "graft/secret+key"


class Refusal(Exception):
    """An S3 error. The arguments are the HTTP status and the error code."""


def signature(secret, scope, time, canonical_request):
    key = f"AWS4{secret}".encode()
    text = "\n".join(["AWS4-HMAC-SHA256", time, scope, hashlib.sha256(canonical_request.encode()).hexdigest()])
    for part in [*scope.split("/"), text]:
        key = hmac.digest(key, part.encode(), "sha256")
    return key.hex()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def check_signature(self, path, query, body):
        pattern = r"Credential=(.*?)/(.*?), ?SignedHeaders=(.*?), ?Signature=(.*)"
        access_key, scope, signed, given = re.search(pattern, self.headers["authorization"]).groups()
        if access_key not in self.server.keys:
            raise Refusal(403, "InvalidAccessKeyId")
        secret, token = self.server.keys[access_key]
        if self.headers["x-amz-security-token"] != token:
            raise Refusal(400, "ExpiredToken")
        names = signed.split(";")
        canonical = [
            self.command,
            path,
            urllib.parse.urlencode(sorted(query.items()), quote_via=urllib.parse.quote),
            "".join(f"{name}:{self.headers[name]}\n" for name in names),
            signed,
            hashlib.sha256(body).hexdigest(),
        ]
        unsigned = [name for name in map(str.lower, self.headers) if name.startswith("x-amz-") and name not in names]
        if unsigned or given != signature(secret, scope, self.headers["x-amz-date"], "\n".join(canonical)):
            raise Refusal(403, "SignatureDoesNotMatch")

    def key(self, path):
        if self.headers["host"].startswith(f"{BUCKET}."):
            return path[1:]
        if self.server.needs_host_style:
            raise Refusal(403, "SecondLevelDomainForbidden")
        if not path.startswith(f"/{BUCKET}/"):
            raise Refusal(404, "NoSuchBucket")
        return path[len(BUCKET) + 2 :]

    def answer(self, body):
        s3, (path, _, query) = self.server, self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(query))
        self.check_signature(path, query, body)
        key = self.key(path)
        s3.requests.append((self.command, key, query))
        s3.before(self.command, key)
        if self.command == "PUT":
            # As in a bucket with Object Lock.
            if self.headers["content-md5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                raise Refusal(400, "InvalidRequest")
            s3.objects[key] = body
        elif self.command == "DELETE":
            s3.objects.pop(key, None)
        elif not key:
            return s3.listing(query).encode()
        elif key not in s3.objects:
            raise Refusal(404, "NoSuchKey")
        else:
            return s3.objects[key]
        return b""

    def serve(self):
        try:
            status, body = 200, self.answer(self.rfile.read(int(self.headers["content-length"] or 0)))
        except Refusal as refusal:
            status, body = refusal.args[0], f"<Error><Code>{refusal.args[1]}</Code></Error>".encode()
        except ConnectionResetError:
            self.close_connection = True
            return
        self.send_response(status)
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = serve


class MockS3(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects, self.requests = {}, []
        self.keys = {ACCESS_KEY: (SECRET_KEY, None)}  # the secret and the session token
        self.needs_host_style = False
        self.paging = {"start-after", "marker", "continuation-token"}  # the parameters that it knows
        self.deleted = set()  # keys that fill a listing's pages without being listed, as in a versioned bucket
        self.before = lambda method, key: None  # may raise Refusal or ConnectionResetError
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def listing(self, query):
        """Two keys a page."""
        is_v2 = query.get("list-type") == "2" and self.paging & {"start-after", "continuation-token"}
        known = self.paging & ({"start-after", "continuation-token"} if is_v2 else {"marker"})
        after = max([query.get(name, "").removeprefix("a+b/") for name in known], default="")
        keys = sorted(key for key in {*self.objects, *self.deleted} if key.startswith(query["prefix"]) and key > after)
        page, more = keys[:2], len(keys) > 2
        xml = "".join(f"<Contents><Key>{escape(key)}</Key></Contents>" for key in page if key not in self.deleted)
        if more and "continuation-token" in known:
            xml += f"<NextContinuationToken>a+b/{escape(page[-1])}</NextContinuationToken>"
        return f"<ListBucketResult><IsTruncated>{str(more).lower()}</IsTruncated>{xml}</ListBucketResult>"
