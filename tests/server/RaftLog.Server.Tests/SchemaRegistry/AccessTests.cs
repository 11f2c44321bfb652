using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Http;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;
using RaftLog.Client.SchemaRegistry;
using RaftLog.Protocol;
using RaftLog.Server.Configuration;
using RaftLog.Server.SchemaRegistry.Http;
using RaftLog.Server.Security.Authentication;
using RaftLog.Testing;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class AccessTests
{
    [Fact]
    public void A_Kerberos_listener_accepts_no_password()
    {
        var response = new DefaultHttpContext().Response;

        new RegistryAuthenticator(tls: null, new([SaslMechanisms.Gssapi]), static _ => true).Challenge(response);

        Assert.Empty(response.Headers);
    }

    [Fact]
    public async Task Subjects_have_the_acls_of_their_topics_and_changes_are_audited()
    {
        using var logs = new RecordingLogs();
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = logs,
                Users =
                {
                    ["writer"] = "a:b",
                    ["reader"] = "r",
                    ["other"] = "o",
                },
                Acls =
                {
                    new("User:writer", AclOperation.Write, AclResource.Topic, "orders"),
                    new("User:reader", AclOperation.Read, AclResource.Topic, "orders"),
                },
            },
            Cancel
        );

        await As("writer:a:b").RegisterAsync("orders-value", RecordOf(), "id 1 v1");
        await As("writer:a:b").RegisterAsync("payments-value", RecordOf(), "error 40301");
        await As("writer:a:b").ExpectAsync("DELETE /subjects/orders-value", "error 40301");
        await As("writer:a:b").ExpectAsync("PUT /config/orders-value", "error 40301", new { compatibility = "NONE" });
        await As("reader:r").RegisterAsync("orders-key", RecordOf(), "error 40301");
        Assert.Equal(
            RecordOf(),
            (await As("reader:r").SendAsync("GET /schemas/ids/1")).GetProperty("schema").GetString()
        );
        await As("other:o").ExpectAsync("GET /schemas/ids/1", "error 40301");
        await As("other:o").ExpectAsync("GET /subjects", "[]");
        await As("other:o").ExpectAsync("GET /schemas", "[]");
        await As(null).ExpectAsync("GET /subjects", "error 401");
        await As("reader:wrong").ExpectAsync("GET /subjects", "error 401");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var challenge = await http.GetAsync($"{broker.SchemaRegistryUrl}/subjects", Cancel);
        Assert.Equal("Basic", Assert.Single(challenge.Headers.WwwAuthenticate).Scheme);

        Assert.Matches(
            "User:writer.*subject orders-value.*version 1 with id 1",
            Assert
                .Single(logs.Lines, static line => line.Text.Contains("RegisterSchema", StringComparison.Ordinal))
                .Text
        );

        Rest As(string? credentials) => new(broker.SchemaRegistryUrl, credentials);
    }

    [Fact]
    public async Task The_registry_has_the_certificate_and_token_issuer_of_its_listener()
    {
        using var folder = new CertificateFolder();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (point, keys, pem) = (
            key.ExportParameters(false).Q,
            folder.CaFile + ".jwks",
            folder.Issue("broker", "127.0.0.1")
        );
        await File.WriteAllTextAsync(
            keys,
            Quoted(
                $"{{'keys':[{{'kty':'EC','crv':'P-256','kid':'1','use':'sig','x':'{Base64Url.EncodeToString(point.X)}','y':'{Base64Url.EncodeToString(point.Y)}'}}]}}"
            ),
            Cancel
        );
        var secured = new ListenerOptions
        {
            Name = "secured",
            Port = 0,

            Security = ListenerSecurity.SaslTls,
            Tls = { Certificate = pem, Key = pem },
            Sasl =
            {
                Mechanisms = [ListenerSaslMechanism.OAuthBearer],
                OAuth =
                {
                    Issuer = "i",
                    Audience = "a",
                    JwksFile = keys,
                },
            },
        };
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                Alter = options =>
                {
                    options.Listeners.Add(secured);
                    options.SchemaRegistry.Listener = "secured";
                    options.SchemaRegistry.MemoryMax = 1 << 20;
                },
            },
            Cancel
        );
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPemFile(folder.CaFile);
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions = { CertificateChainPolicy = trust },
        };
        var token = new JsonWebTokenHandler().CreateToken(
            Quoted("{'iss':'i','aud':'a','sub':'alice','exp':9000000000}"),
            new SigningCredentials(new ECDsaSecurityKey(key) { KeyId = "1" }, "ES256")
        );
        using var client = new SchemaRegistryClient(
            new SchemaRegistryClientOptions
            {
                Url = broker.SchemaRegistryUrl,
                HttpHandler = handler,
                TokenProvider = _ => new(token),
            }
        );

        Assert.Equal(1, await RegisterAsync("small"));
        Assert.Contains(
            "schemaRegistry.memoryMax",
            (await Assert.ThrowsAsync<SchemaRegistryException>(() => RegisterAsync(new('x', 600_000)))).Message,
            StringComparison.Ordinal
        );
        token = "invalid";
        Assert.Equal(401, (await Assert.ThrowsAsync<SchemaRegistryException>(() => RegisterAsync("small"))).ErrorCode);
        using var http = new HttpClient(handler, disposeHandler: false);
        using var challenge = await http.GetAsync($"{broker.SchemaRegistryUrl}/subjects", Cancel);
        Assert.Equal("Bearer", Assert.Single(challenge.Headers.WwwAuthenticate).Scheme);

        Task<int> RegisterAsync(string title) =>
            client.RegisterAsync("a", new(SchemaFormat.Json, Quoted($"{{'title':'{title}'}}")), ct: Cancel);
    }
}
