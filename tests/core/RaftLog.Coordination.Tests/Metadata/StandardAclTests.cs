using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class StandardAclTests
{
    private static readonly StandardAcl Rule = new(
        "User:alice",
        AclResource.Topic,
        AclPattern.Literal,
        "orders",
        StandardAcl.AnyHost,
        AclOperation.Read,
        AclPermission.Allow
    );

    private static readonly StandardAclFilter All = new(
        AclResource.Any,
        AclPattern.Any,
        null,
        null,
        null,
        AclOperation.Any,
        AclPermission.Any
    );

    private readonly Controller _controller = new();

    [Fact]
    public void Creating_an_ACL_is_idempotent()
    {
        Assert.Equal([new(), new()], Create(Rule, Rule));
        var again = _controller.Machine.DecideCreateAcls([Rule]);

        Assert.Empty(again.Records);
        Assert.Equal([new AclCreateResult()], again.Result);
        Assert.Equal([Rule], _controller.Image.Acls);
    }

    [Fact]
    public void Rejections_use_the_Kafka_error_messages_and_do_not_affect_other_ACLs()
    {
        var results = Create(
            Rule with
            {
                Resource = AclResource.Cluster,
            },
            Rule with
            {
                Name = "",
            },
            Rule with
            {
                Resource = AclResource.Any,
            },
            Rule with
            {
                Resource = (AclResource)9,
            },
            Rule with
            {
                Pattern = AclPattern.Match,
            },
            Rule with
            {
                Operation = AclOperation.Any,
            },
            Rule with
            {
                Permission = AclPermission.Unknown,
            },
            Rule with
            {
                Principal = "alice",
            },
            Rule
        );

        Assert.Equal(
            [
                "The only valid name for the CLUSTER resource is kafka-cluster",
                "Invalid empty resource name",
                "Invalid resourceType ANY",
                "Invalid resourceType UNKNOWN",
                "Invalid patternType MATCH",
                "Invalid operation ANY",
                "Invalid permissionType UNKNOWN",
                "Could not parse principal from `alice` (no colon is present separating the principal type from the principal name)",
                null,
            ],
            results.Select(static result => result.Message)
        );
        Assert.All(results[..^1], static result => Assert.Equal(ErrorCode.InvalidRequest, result.Error));
        Assert.Equal([Rule], _controller.Image.Acls);
    }

    [Fact]
    public void A_filter_deletes_and_returns_the_matching_ACLs()
    {
        var prefixed = Rule with { Pattern = AclPattern.Prefixed, Name = "ord" };
        var wildcard = Rule with { Name = "*", Permission = AclPermission.Deny };
        var other = Rule with { Name = "bills" };
        Create(Rule, prefixed, wildcard, other);

        var results = _controller.Run(
            _controller.Machine.DecideDeleteAcls([
                All with
                {
                    Pattern = AclPattern.Match,
                    Name = "orders",
                    Resource = AclResource.Topic,
                },
                All with
                {
                    Permission = AclPermission.Deny,
                },
                All with
                {
                    Pattern = AclPattern.Unknown,
                },
            ])
        );

        Assert.Equal([wildcard, Rule, prefixed], results[0].Deleted);
        Assert.Equal([wildcard], results[1].Deleted);
        Assert.Equal((ErrorCode.InvalidRequest, "Unknown patternFilter."), (results[2].Error, results[2].Message));
        Assert.Equal([other], _controller.Image.Acls);
    }

    [Theory]
    [InlineData(AclPattern.Literal, "orders", "orders,literal")]
    [InlineData(AclPattern.Prefixed, "orders", "orders,prefixed")]
    [InlineData(AclPattern.Any, "orders", "orders,literal orders,prefixed")]
    [InlineData(AclPattern.Match, "orders", "*,literal orders,literal ord,prefixed orders,prefixed")]
    [InlineData(AclPattern.Match, null, "*,literal orders,literal ord,prefixed orders,prefixed orders.eu,prefixed")]
    public void Filters_match_the_same_patterns_as_in_Kafka(AclPattern pattern, string? name, string expected)
    {
        Create(
            Rule,
            Rule with
            {
                Name = "*",
            },
            Rule with
            {
                Pattern = AclPattern.Prefixed,
            },
            Rule with
            {
                Pattern = AclPattern.Prefixed,
                Name = "ord",
            },
            Rule with
            {
                Pattern = AclPattern.Prefixed,
                Name = "orders.eu",
            }
        );

        var meant = _controller.Image.Acls.Where((All with { Pattern = pattern, Name = name }).Includes);

        Assert.Equal(
            expected,
            string.Join(
                ' ',
                meant.Select(static rule =>
                    $"{rule.Name},{(rule.Pattern == AclPattern.Literal ? "literal" : "prefixed")}"
                )
            )
        );
    }

    [Fact]
    public void More_ACLs_than_fit_in_one_log_entry_are_neither_created_nor_deleted()
    {
        var rules = Enumerable.Range(0, 10_001).Select(static i => Rule with { Name = $"t{i}" }).ToArray();

        Assert.All(Create(rules), static result => Assert.Equal(ErrorCode.PolicyViolation, result.Error));
        Assert.Empty(_controller.Image.Acls);
        Create(rules[..10_000]);
        Create(rules[10_000]);
        var deletion = _controller.Machine.DecideDeleteAcls([All]);

        Assert.Empty(deletion.Records);
        Assert.Equal(
            "Cannot remove more than 10000 acls in a single delete operation.",
            deletion.Result.Single().Message
        );
    }

    [Theory]
    [InlineData(AclPattern.Any, ErrorCode.None)]
    [InlineData(AclPattern.Match, ErrorCode.InvalidRequest)]
    public void Thousands_of_filters_are_accepted_only_with_exact_names(AclPattern pattern, ErrorCode expected)
    {
        var names = Enumerable.Range(0, 4000).Select(static i => $"t{i}").ToList();
        Create([.. names.Select(static name => Rule with { Name = name })]);

        var deletion = _controller.Machine.DecideDeleteAcls([
            .. names.Select(name => All with { Pattern = pattern, Name = name }),
        ]);

        Assert.All(deletion.Result, result => Assert.Equal(expected, result.Error));
    }

    [Fact]
    public void Repeated_filters_do_not_multiply_the_response_without_limit()
    {
        Create([.. Enumerable.Range(0, 100).Select(static i => Rule with { Name = $"t{i}" })]);

        var deletion = _controller.Machine.DecideDeleteAcls([.. Enumerable.Repeat(All, 501)]);

        Assert.Empty(deletion.Records);
        Assert.All(deletion.Result, static result => Assert.Equal(ErrorCode.InvalidRequest, result.Error));
    }

    [Fact]
    public void An_ACL_unknown_to_this_release_is_not_misread_as_another()
    {
        var output = new System.Buffers.ArrayBufferWriter<byte>();
        MetadataRecordCodec.Write(output, [new AddAclRecord(Rule with { Operation = (AclOperation)16 })]);

        Assert.Throws<MetadataFormatException>(() => MetadataRecordCodec.Read(output.WrittenMemory));
    }

    private AclCreateResult[] Create(params StandardAcl[] rules) =>
        [.. _controller.Run(_controller.Machine.DecideCreateAcls([.. rules]))];
}
