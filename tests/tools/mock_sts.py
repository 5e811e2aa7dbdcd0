"""Amazon's Security Token Service and the agent of EKS Pod Identity on loopback. Both issue credentials for a MockS3."""

import datetime
import http.server
import json
import threading
import urllib.parse

ROLE = "arn:aws:iam::123456789012:role/graft+backups"


def element(path, text):
    for name in reversed(path.split("/")):
        text = f"<{name}>{text}</{name}>"
    return text


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def do_POST(self):
        assert self.headers["authorization"] is None
        assert self.headers.get_content_type() == "application/x-www-form-urlencoded"
        form = self.rfile.read(int(self.headers["content-length"])).decode()
        self.reply(*self.server.answer(dict(urllib.parse.parse_qsl(form))))

    def do_GET(self):
        assert self.path == "/v1/credentials"
        self.reply(*self.server.answer(self.headers["authorization"], as_agent=True))

    def reply(self, status, body):
        self.send_response(status)
        self.end_headers()
        self.wfile.write(body.encode())


class MockSts(http.server.HTTPServer):
    def __init__(self, s3):
        super().__init__(("127.0.0.1", 0), Handler)
        self.s3, self.requests = s3, []
        self.lifetime_s = 3600
        self.failures = []  # the statuses and error codes of the next answers
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def answer(self, request, as_agent=False):
        self.requests.append(request)
        if self.failures:
            status, code = self.failures.pop(0)
            return status, code if as_agent else element("ErrorResponse/Error/Code", code)
        key, secret, token = (f"{name}{len(self.requests)}" for name in ("ASIA", "secret/+", "session=="))
        self.s3.keys[key] = (secret, token)
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=self.lifetime_s)
        fields = {
            "AccessKeyId": key,
            "SecretAccessKey": secret,
            "Token" if as_agent else "SessionToken": token,
            "Expiration": expiry.isoformat(),
        }
        if as_agent:
            return 200, json.dumps(fields)
        path = "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials"
        return 200, element(path, "".join(element(*field) for field in fields.items()))
