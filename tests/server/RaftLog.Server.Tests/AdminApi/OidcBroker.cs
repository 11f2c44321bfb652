using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>
/// One broker that enforces ACLs, and whose admin API accepts the tokens of <see cref="Issuer"/>. The user root and
/// the anonymous clients of its Kafka listener are super users.
/// </summary>
internal sealed class OidcBroker : IAsyncDisposable
{
    private readonly List<ApiClient> _clients = [];
    private EmbeddedBroker? _broker;

    internal TokenIssuer Issuer { get; } = new();

    internal RecordedLog Log { get; } = new();

    internal BrokerServer Server =>
        _broker?.Server ?? throw new InvalidOperationException("The broker is not started.");

    internal static ListenerOAuthOptions Trusting(TokenIssuer issuer) =>
        new()
        {
            Issuer = issuer.Name,
            Audience = TokenIssuer.Audience,
            JwksFile = issuer.JwksFile,
        };

    internal async Task StartAsync(Action<BrokerOptions>? alter = null) =>
        _broker = await EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = Log,
                Groups = { ["offsets.topic.num.partitions"] = "1" },
                Transactions = { ["transaction.state.log.num.partitions"] = "1" },
                Alter = options =>
                {
                    options.Admin.OAuth = Trusting(Issuer);
                    options.Security.Authorizer = AuthorizerKind.Acl;
                    options.Security.SuperUsers = ["User:root", "User:ANONYMOUS"];
                    alter?.Invoke(options);
                },
            },
            TestContext.Current.CancellationToken
        );

    internal ApiClient As(string user) => WithToken(Issuer.TokenFor(user));

    internal ApiClient WithToken(string? token)
    {
        var client = new ApiClient(Server);
        client.Http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        _clients.Add(client);
        return client;
    }

    internal void AssertAudited(string user, string text) =>
        Assert.True(
            Log.Lines.Any(line =>
                line.Contains($"User:{user} ", StringComparison.Ordinal)
                && line.Contains(text, StringComparison.Ordinal)
            ),
            $"No line has User:{user} and '{text}':\n{string.Join('\n', Log.Lines.TakeLast(8))}"
        );

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        if (_broker is not null)
            await _broker.DisposeAsync();
        Issuer.Dispose();
        Log.Dispose();
    }
}
