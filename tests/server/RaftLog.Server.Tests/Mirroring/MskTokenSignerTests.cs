using System.Buffers.Text;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using RaftLog.S3;

namespace RaftLog.Server.Tests.Mirroring;

public sealed class MskTokenSignerTests
{
    /// <summary>The expected signature is the one that botocore computes for the same request.</summary>
    [Fact]
    public async Task A_token_is_the_presigned_URL_of_the_Connect_action()
    {
        var calendar = new FakeTimeProvider(new(2027, 1, 2, 3, 4, 5, TimeSpan.Zero));
        using var signer = new MskTokenSigner(
            new("eu-west-1", static () => ("AKIDEXAMPLE", "not-a-real-secret"), null, ""),
            calendar
        );

        var token = await signer.SignAsync(TestContext.Current.CancellationToken);

        var url = new Uri(Encoding.UTF8.GetString(Base64Url.DecodeFromChars(token)));
        Assert.Equal("https://kafka.eu-west-1.amazonaws.com/", url.GetLeftPart(UriPartial.Path));
        Assert.Equal(
            [
                "Action=kafka-cluster%3AConnect",
                "User-Agent=raftlog",
                "X-Amz-Algorithm=AWS4-HMAC-SHA256",
                "X-Amz-Credential=AKIDEXAMPLE%2F20270102%2Feu-west-1%2Fkafka-cluster%2Faws4_request",
                "X-Amz-Date=20270102T030405Z",
                "X-Amz-Expires=900",
                "X-Amz-Signature=f865a253efa1c949fcc481cf4bd177a8c30a287f6d506be2c049a7bc2aeda176",
                "X-Amz-SignedHeaders=host",
            ],
            url.Query[1..].Split('&').Order(StringComparer.Ordinal)
        );
    }
}
