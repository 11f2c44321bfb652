using System.Net;
using Google.Type;
using RaftLog.Client;
using RaftLog.Client.SchemaRegistry;

namespace RaftLog.Server.Tests.SchemaRegistry;

/// <summary>A failure of the registry, or of the way to it, never marks a record as invalid.</summary>
public class RegistryFailureTests : BrokerTest
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(200);

    [Theory]
    [InlineData(404, "404 page not found")]
    [InlineData(404, "{'message':'no route'}")]
    [InlineData(404, "{'error_code':404,'message':'HTTP 404 Not Found'}")]
    [InlineData(200, "<html>Sign in</html>")]
    [InlineData(400, "")]
    [InlineData(401, "{'error_code':401,'message':'Unauthorized'}")]
    [InlineData(403, "{'error_code':40301,'message':'Forbidden'}")]
    [InlineData(502, "Bad Gateway")]
    public async Task A_response_that_says_nothing_about_the_schema_is_retriable(int status, string body)
    {
        using var gateway = new Gateway(
            (_, _) =>
                Task.FromResult<HttpResponseMessage?>(
                    new((HttpStatusCode)status) { Content = new StringContent(Quoted(body)) }
                )
        );

        await AssertRetriableAsync(
            new()
            {
                Url = Broker.SchemaRegistryUrl,
                HttpHandler = gateway,
                CallTimeout = Brief,
            }
        );
    }

    [Theory]
    [InlineData("format")]
    [InlineData("not found")]
    [InlineData("other")]
    public async Task An_exception_of_the_token_provider_or_the_http_handler_is_retriable(string kind)
    {
        Exception failure = kind switch
        {
            "format" => new FormatException(),
            "not found" => new HttpRequestException("issuer", null, HttpStatusCode.NotFound),
            _ => new InvalidOperationException(),
        };
        using var gateway = new Gateway((_, _) => throw failure);

        await AssertRetriableAsync(
            new()
            {
                Url = Broker.SchemaRegistryUrl,
                TokenProvider = _ => throw failure,
                CallTimeout = Brief,
            }
        );
        await AssertRetriableAsync(
            new()
            {
                Url = Broker.SchemaRegistryUrl,
                HttpHandler = gateway,
                CallTimeout = Brief,
            }
        );
    }

    [Fact]
    public Task A_token_provider_that_hangs_ends_at_the_call_timeout() =>
        AssertRetriableAsync(
            new()
            {
                Url = Broker.SchemaRegistryUrl,
                TokenProvider = static _ => new(new TaskCompletionSource<string>().Task),
                CallTimeout = Brief,
            }
        );

    [Fact]
    public async Task A_call_survives_a_lost_request_a_gateway_page_and_a_failed_token()
    {
        var tokens = 0;
        using var gateway = new Gateway(
            static async (request, ct) =>
            {
                if (request == 1)
                    await new TaskCompletionSource().Task.WaitAsync(ct);
                return request == 2 ? new(HttpStatusCode.NotFound) : null;
            }
        );
        using var registry = new SchemaRegistryClient(
            new SchemaRegistryClientOptions
            {
                Url = Broker.SchemaRegistryUrl,
                HttpHandler = gateway,
                TokenProvider = _ => ++tokens == 1 ? throw new InvalidOperationException() : new("token"),
            }
        );

        Assert.Equal(1, await registry.RegisterAsync("s", new(SchemaFormat.Avro, RecordOf("item")), ct: Cancel));
    }

    [Fact]
    public async Task Rejected_credentials_are_sent_once()
    {
        using var gateway = new Gateway(
            static (request, _) =>
                Task.FromResult<HttpResponseMessage?>(request == 1 ? new(HttpStatusCode.Unauthorized) : null)
        );
        using var registry = new SchemaRegistryClient(
            new SchemaRegistryClientOptions { Url = Broker.SchemaRegistryUrl, HttpHandler = gateway }
        );

        Assert.Equal(
            401,
            (await Assert.ThrowsAsync<SchemaRegistryException>(() => registry.GetSchemaAsync(1, Cancel))).ErrorCode
        );
    }

    private async Task AssertRetriableAsync(SchemaRegistryClientOptions options)
    {
        await ProduceAsync("avro", new AvroSerde<string>(Registry), "tea");
        await ProduceAsync("protobuf", new ProtobufSerde<Money>(Registry), new());
        using var failing = new SchemaRegistryClient(options);

        RecordFormatException[] failures =
        [
            await Assert.ThrowsAsync<RecordFormatException>(() => AllAsync("avro", new AvroSerde<string>(failing))),
            await Assert.ThrowsAsync<RecordFormatException>(() =>
                AllAsync("protobuf", new ProtobufSerde<Money>(failing))
            ),
        ];

        Assert.All(failures, static each =>
            Assert.True(
                each is { IsRetriable: true, InnerException: SchemaRegistryException { IsRetriable: true } },
                each.ToString()
            )
        );
    }

    /// <summary>
    /// Responds in the registry's place, unless the function returns null. Requests are numbered from 1.
    /// </summary>
    private sealed class Gateway(Func<int, CancellationToken, Task<HttpResponseMessage?>> respond)
        : DelegatingHandler(new SocketsHttpHandler { UseProxy = false })
    {
        private int _requests;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) =>
            await respond(Interlocked.Increment(ref _requests), cancellationToken)
            ?? await base.SendAsync(request, cancellationToken);
    }
}
