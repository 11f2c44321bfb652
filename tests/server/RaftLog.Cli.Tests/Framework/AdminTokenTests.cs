using RaftLog.Server.Configuration;
using RaftLog.Testing;

namespace RaftLog.Cli.Tests.Framework;

public class AdminTokenTests(LiveCluster live)
{
    [Fact]
    public async Task The_OAUTHBEARER_token_also_authenticates_to_the_admin_API()
    {
        using var issuer = new TokenIssuer();
        var oauth = new ListenerOAuthOptions
        {
            Issuer = issuer.Name,
            Audience = TokenIssuer.Audience,
            JwksFile = issuer.JwksFile,
        };
        await using var broker = await EmbeddedBroker.StartAsync(
            new() { Alter = options => options.Admin.OAuth = oauth },
            TestContext.Current.CancellationToken
        );
        var shell = live.WithoutBroker();
        var explain =
            $"explain slow --for 100ms --sasl-mechanism OAUTHBEARER --allow-unencrypted-secrets --admin-url http://{broker.AdminEndpoint}";

        shell.Variables["RAFTLOG_SASL_TOKEN"] = issuer.TokenFor("anna");
        await shell.DoAsync(explain);
        shell.Variables["RAFTLOG_SASL_TOKEN"] = issuer.TokenFor("anna", lifetimeSeconds: -600);
        (await shell.RunAsync(explain)).Fails(ExitCode.NotAuthorized, "HTTP 401", "Renew the token");
        shell.Variables["RAFTLOG_SASL_TOKEN"] = "two\nlines";
        (await shell.RunAsync(explain)).Fails(ExitCode.UsageError, "contains only the token");
    }
}
