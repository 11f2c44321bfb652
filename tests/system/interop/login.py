"""Client credentials: RAFTLOG_LOGIN names a directory with ca.crt, name and password. Unset: no authentication."""
import os


def login():
    folder = os.environ.get("RAFTLOG_LOGIN")
    if not folder:
        return {}

    def read(name):
        with open(os.path.join(folder, name), encoding="utf-8") as file:
            return file.read()

    return {"security_protocol": "SASL_SSL", "ssl_cafile": os.path.join(folder, "ca.crt"), "sasl_mechanism": "SCRAM-SHA-512",
            "sasl_plain_username": read("name"), "sasl_plain_password": read("password")}
