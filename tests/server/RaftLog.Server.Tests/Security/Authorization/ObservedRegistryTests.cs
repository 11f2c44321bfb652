using System.Net;
using RaftLog.Server.Configuration;
using RaftLog.Testing;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>Observe mode reports the schema registry requests that enforcement would deny.</summary>
public sealed class ObservedRegistryTests
{
    [Theory]
    [InlineData("subjects/money/versions/1")]
    [InlineData("schemas/ids/1")]
    public async Task A_schema_read_without_an_ACL_is_served_and_logged(string path)
    {
        using var log = new RecordedLog();
        var token = TestContext.Current.CancellationToken;
        await using var broker = await EmbeddedBroker.StartAsync(
            new()
            {
                LoggerFactory = log,
                Alter = static options => options.Security.Authorizer = AuthorizerKind.Observe,
            },
            token
        );
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri(broker.SchemaRegistryUrl);
        using var schema = new StringContent("""{"schema":"\"int\""}""", null, "application/json");
        using var registered = await http.PostAsync("subjects/money/versions", schema, token);

        using var read = await http.GetAsync(path, token);

        Assert.Equal(HttpStatusCode.OK, read.StatusCode);
        Assert.True(log.HasMessage("User:ANONYMOUS has no permission for Read on Topic 'money'"));
    }
}
