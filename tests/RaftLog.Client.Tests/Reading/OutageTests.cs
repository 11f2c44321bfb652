using System.Net;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Tests.Reading;

/// <summary>Which exceptions of a deserializer are retriable.</summary>
public sealed class OutageTests
{
    [Fact]
    public void Malformed_Protobuf_is_a_poison_record_although_its_exception_is_an_IOException()
    {
        var failure = Assert.ThrowsAny<IOException>(static () =>
            Google.Protobuf.WellKnownTypes.Timestamp.Parser.ParseFrom([0x0f, 0xff])
        );

        Assert.False(TransientFailure.IsCauseOf(failure));
        Assert.True(TransientFailure.IsCauseOf(new IOException()));
    }

    [Theory]
    [InlineData(HttpStatusCode.NotFound, false)]
    [InlineData(HttpStatusCode.ServiceUnavailable, true)]
    [InlineData(null, true)]
    public void An_unknown_schema_is_a_poison_record(HttpStatusCode? status, bool isOutage) =>
        Assert.Equal(isOutage, TransientFailure.IsCauseOf(new HttpRequestException("registry", inner: null, status)));
}
