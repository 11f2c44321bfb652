using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class QuotaTests
{
    private static readonly QuotaEntity Alice = new(new("alice"), null, null);
    private static readonly QuotaEntity Address = new(null, null, new("10.0.0.1"));

    private readonly Controller _controller = new();

    [Fact]
    public void An_entity_is_there_as_long_as_it_has_a_quota()
    {
        Assert.Equal(
            ErrorCode.None,
            Alter(Alice, (QuotaKeys.ProducerByteRate, 1000), (QuotaKeys.RequestPercentage, 12.5))
        );
        Assert.Equal(
            ErrorCode.None,
            Alter(Alice, (QuotaKeys.ProducerByteRate, 2000), (QuotaKeys.ConsumerByteRate, null))
        );
        Assert.Equal(
            [new(QuotaKeys.ProducerByteRate, 2000), new(QuotaKeys.RequestPercentage, 12.5)],
            _controller.Image.Quotas[Alice]
        );

        Assert.Equal(
            ErrorCode.None,
            Alter(Alice, (QuotaKeys.ProducerByteRate, null), (QuotaKeys.RequestPercentage, null))
        );
        Assert.Empty(_controller.Image.Quotas);
    }

    [Fact]
    public void An_unchanged_quota_writes_no_record()
    {
        Alter(Alice, (QuotaKeys.ProducerByteRate, 1000));

        var same = _controller.Machine.DecideAlterQuotas(
            [Of(Alice, (QuotaKeys.ProducerByteRate, 1000), (QuotaKeys.ConsumerByteRate, null))],
            false
        );

        Assert.Empty(same.Records);
        Assert.Equal(ErrorCode.None, same.Result.Single().Error);
    }

    [Fact]
    public void Validate_only_changes_nothing()
    {
        var decision = _controller.Machine.DecideAlterQuotas(
            [Of(Alice, (QuotaKeys.ProducerByteRate, 1000))],
            validateOnly: true
        );

        Assert.Empty(decision.Records);
        Assert.Equal([new QuotaAlterationResult(Alice)], decision.Result);
    }

    [Fact]
    public void Rejections_use_the_Kafka_error_messages()
    {
        AssertRefused(
            "Invalid empty client quota entity",
            Of(new QuotaEntity(null, null, null), (QuotaKeys.ProducerByteRate, 1))
        );
        AssertRefused("Quota producer_byte_rate must be greater than 0", Of(Alice, (QuotaKeys.ProducerByteRate, 0)));
        AssertRefused(
            "Quota request_percentage must be greater than 0",
            Of(Alice, (QuotaKeys.RequestPercentage, double.NaN))
        );
        AssertRefused("consumer_byte_rate cannot be a fractional value.", Of(Alice, (QuotaKeys.ConsumerByteRate, 2.5)));
        AssertRefused(
            "Proposed value for consumer_byte_rate is too large for a LONG.",
            Of(Alice, (QuotaKeys.ConsumerByteRate, 1e30))
        );
        AssertRefused(
            "Proposed value for connection_creation_rate is too large for an INT.",
            Of(Address, (QuotaKeys.ConnectionCreationRate, 1e10))
        );
        AssertRefused(
            "Invalid configuration key connection_creation_rate",
            Of(Alice, (QuotaKeys.ConnectionCreationRate, 1))
        );
        AssertRefused("Invalid configuration key producer_byte_rate", Of(Address, (QuotaKeys.ProducerByteRate, 1)));
        AssertRefused(
            "Ignoring duplicate entity ClientQuotaEntity(entries={client-id=null, user=alice})",
            Of(
                Alice with
                {
                    ClientId = QuotaName.Default,
                },
                (QuotaKeys.ProducerByteRate, 1),
                (QuotaKeys.ProducerByteRate, 2)
            )
        );
        AssertRefused(
            "Ignoring duplicate entity ClientQuotaEntity(entries={user=alice})",
            Of(Alice, (QuotaKeys.ProducerByteRate, 1)),
            Of(Alice, (QuotaKeys.ConsumerByteRate, 2))
        );
    }

    [Fact]
    public void A_refused_entity_keeps_all_its_quotas_and_the_others_change()
    {
        var results = _controller.Run(
            _controller.Machine.DecideAlterQuotas(
                [
                    Of(Alice, (QuotaKeys.ProducerByteRate, 1), ("bytes", 1)),
                    Of(Address, (QuotaKeys.ConnectionCreationRate, 3)),
                ],
                false
            )
        );

        Assert.Equal([ErrorCode.InvalidRequest, ErrorCode.None], results.Select(static r => r.Error));
        Assert.Equal([Address], _controller.Image.Quotas.Keys);
    }

    private static QuotaAlteration Of(QuotaEntity entity, params (string Name, double? Value)[] changes) =>
        new(entity, [.. changes.Select(static change => new QuotaChange(change.Name, change.Value))]);

    private ErrorCode Alter(QuotaEntity entity, params (string Name, double? Value)[] changes) =>
        _controller.Run(_controller.Machine.DecideAlterQuotas([Of(entity, changes)], false)).Single().Error;

    private void AssertRefused(string text, params QuotaAlteration[] rows)
    {
        var decision = _controller.Machine.DecideAlterQuotas([.. rows], false);
        Assert.Empty(decision.Records);
        var result = Assert.Single(decision.Result);
        Controller.AssertRefused(ErrorCode.InvalidRequest, text, result.Error, result.Message);
    }
}
