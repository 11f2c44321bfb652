using System.Net;

namespace RaftLog.Client.Tests.Reading;

/// <summary>Which exceptions of a deserializer are retriable.</summary>
public sealed class OutageTests
{
    [Theory]
    [InlineData(Protocol.ErrorCode.UnknownTopicOrPartition, false)]
    [InlineData(Protocol.ErrorCode.TopicAuthorizationFailed, false)]
    [InlineData(Protocol.ErrorCode.MessageTooLarge, false)]
    [InlineData(Protocol.ErrorCode.NetworkException, true)]
    [InlineData(Protocol.ErrorCode.SaslAuthenticationFailed, true)]
    public void A_record_waits_only_for_an_output_failure_that_it_cannot_have_caused(
        Protocol.ErrorCode code,
        bool waits
    ) => Assert.Equal(waits, Failure.OfHandler(new RaftLogException(code, "failed")).IsTransient);

    [Fact]
    public void Malformed_Protobuf_is_a_poison_record_although_its_exception_is_an_IOException()
    {
        var failure = Assert.ThrowsAny<IOException>(static () =>
            Google.Protobuf.WellKnownTypes.Timestamp.Parser.ParseFrom([0x0f, 0xff])
        );

        Assert.Equal(FailureKind.Malformed, Failure.OfDeserializer(failure).Kind);
        Assert.Equal(FailureKind.Outage, Failure.OfDeserializer(new IOException()).Kind);
    }

    [Fact]
    public void Only_an_exception_that_proves_a_record_malformed_is_permanent()
    {
        (Exception Reason, FailureKind Kind)[] cases =
        [
            (new FormatException(), FailureKind.Malformed),
            (new InvalidOperationException("", new EndOfStreamException()), FailureKind.Malformed),
            (new FormatException("", new TimeoutException()), FailureKind.Outage),
            (new AggregateException(new FormatException(), new IOException()), FailureKind.Outage),
            (new HttpRequestException("gateway", inner: null, HttpStatusCode.NotFound), FailureKind.Outage),
            (new InvalidOperationException(), FailureKind.Unknown),
        ];

        Assert.All(cases, static c => Assert.Equal(c.Kind, Failure.OfDeserializer(c.Reason).Kind));
    }
}
