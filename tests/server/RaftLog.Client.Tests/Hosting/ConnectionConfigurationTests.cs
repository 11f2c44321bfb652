using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RaftLog.Client.Tests.Hosting;

/// <summary>Options for certificates, OIDC and idle connections from configuration. Nothing connects.</summary>
public sealed class ConnectionConfigurationTests
{
    [Fact]
    public void Idle_times_are_time_spans_or_infinite()
    {
        var options = Read("""{ "ConnectionIdleMax": "infinite", "TcpKeepAlive": "00:00:20" }""");

        Assert.Equal(
            (Timeout.InfiniteTimeSpan, TimeSpan.FromSeconds(20)),
            (options.ConnectionIdleMax, options.TcpKeepAlive)
        );
    }

    [Fact]
    public void Certificates_come_from_pem_text_or_a_store()
    {
        var thumbprint = new string('a', 40);

        var pem = Read("""{ "Tls": { "CaPem": "ca", "CertificatePem": "own", "KeyPem": "key" } }""").Tls;
        var store = Read(
            $$"""
            { "Tls": { "CaStore": { "Thumbprint": "{{thumbprint}}" },
                       "CertificateStore": { "Location": "localmachine", "Name": "WebHosting", "Subject": "billing" } } }
            """
        ).Tls;

        Assert.Equal(
            new TlsOptions
            {
                CaPem = "ca",
                CertificatePem = "own",
                KeyPem = "key",
            },
            pem
        );
        Assert.Equal(new CertificateStoreOptions { Thumbprint = thumbprint }, store?.CaStore);
        Assert.Equal(
            new CertificateStoreOptions
            {
                Location = StoreLocation.LocalMachine,
                Name = "WebHosting",
                Subject = "billing",
            },
            store?.CertificateStore
        );
    }

    [Fact]
    public void All_oidc_options_are_read()
    {
        var oidc = Read(
            """
            { "Tls": { "Enabled": true }, "Sasl": { "Mechanism": "OAuthBearer", "Oidc": {
                "TokenEndpoint": "https://localhost/token", "ClientId": "id", "ClientSecret": "secret", "Scope": "scope", "Audience": "audience",
                "SendCredentialsInBody": true, "CaFile": "ca.pem", "Parameters": { "resource": "kafka" } } } }
            """
        ).Sasl!.Oidc!;

        Assert.Equal(
            ("https://localhost/token", "id", "secret", "scope", "audience", true, "ca.pem", "kafka"),
            (
                oidc.TokenEndpoint?.ToString(),
                oidc.ClientId,
                oidc.ClientSecret,
                oidc.Scope,
                oidc.Audience,
                oidc.SendCredentialsInBody,
                oidc.CaFile,
                oidc.Parameters["resource"]
            )
        );
    }

    [Theory]
    [InlineData(
        """{ "Tls": { "CaStore": "Root" } }""",
        "RaftLog:Tls:CaStore: a plain value is not valid here. Write RaftLog:Tls:CaStore:Thumbprint or Subject."
    )]
    [InlineData(
        """{ "Tls": { "CaStore": { "Location": 2 } } }""",
        "RaftLog:Tls:CaStore:Location: '2' is not a valid store location. Write one of CurrentUser, LocalMachine."
    )]
    [InlineData(
        """{ "Tls": { "CaFile": "ca.pem", "CaPem": "text" } }""",
        "RaftLog: Tls.CaFile and Tls.CaPem each set the trusted CAs: keep only one."
    )]
    [InlineData(
        """{ "Sasl": { "Oidc": { "ClientSecrt": "hush" } } }""",
        "RaftLog:Sasl:Oidc:ClientSecrt: unknown key. Did you mean ClientSecret?"
    )]
    [InlineData(
        """{ "Sasl": { "Oidc": { "TokenEndpoint": "hush" } } }""",
        "RaftLog:Sasl:Oidc:TokenEndpoint: is not an absolute URL. Write https://host/path."
    )]
    public void A_wrong_key_is_named_by_its_path(string section, string fault) =>
        Assert.Equal([fault], Assert.Throws<OptionsValidationException>(() => Read(section)).Failures);

    private static RaftLogClientOptions Read(string section)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Configuration.AddJsonStream(
            new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "RaftLog": {{section}} }"""))
        );
        builder.Services.AddRaftLog(builder.Configuration.GetSection("RaftLog"));
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<RaftLogClientOptions>>().Value;
    }
}
