using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>Creating, listing and deleting ACLs, as <c>kafka-acls</c> does.</summary>
public sealed class AclApisTests : IDisposable
{
    private const sbyte Any = 1;
    private const sbyte Topic = 2;
    private const sbyte Group = 3;
    private const sbyte Literal = 3;
    private const sbyte Prefixed = 4;

    private readonly AdminHarness _bench = new() { HasAcls = true };

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task ACLs_are_described_by_resource(short version)
    {
        var created = await CreateAsync(
            version,
            Row(Topic, "orders", Literal, 3),
            Row(Topic, "orders", Literal, 4),
            Row(Topic, "orders", Prefixed, 3),
            Row(Group, "g", Literal, 3)
        );

        var described = await DescribeAsync(version, Topic, "orders");

        Assert.All(created.Results, static row =>
            Assert.Equal((ErrorCode.None, null), (row.ErrorCode, row.ErrorMessage))
        );
        Assert.Equal(["2 orders 3: 3 4", "2 orders 4: 3"], described);
    }

    [Fact]
    public async Task A_filter_deletes_and_returns_the_matching_ACLs()
    {
        await CreateAsync(3, Row(Topic, "orders", Literal, 3), Row(Group, "g", Literal, 3));

        var response = await _bench.RoundTripAsync<DeleteAclsRequest, DeleteAclsResponse>(
            new DeleteAclsRequest
            {
                Filters =
                [
                    new()
                    {
                        ResourceTypeFilter = Topic,
                        PatternTypeFilter = Any,
                        Operation = Any,
                        PermissionType = Any,
                    },
                    new()
                    {
                        ResourceTypeFilter = 99,
                        PatternTypeFilter = Any,
                        Operation = Any,
                        PermissionType = Any,
                    },
                ],
            },
            3
        );

        Assert.Equal("orders", Assert.Single(response.FilterResults[0].MatchingAcls).ResourceName);
        Assert.Equal(
            (ErrorCode.InvalidRequest, "Unknown patternFilter."),
            (response.FilterResults[1].ErrorCode, response.FilterResults[1].ErrorMessage)
        );
        Assert.Equal(["3 g 3: 3"], await DescribeAsync(3, Any, null));
        Assert.Empty(await DescribeAsync(3, 99, null));
    }

    [Fact]
    public async Task A_rejected_ACL_keeps_its_position_in_the_results()
    {
        var response = await CreateAsync(3, Row(Topic, "", Literal, 3), Row(Topic, "orders", Literal, 3));

        Assert.Equal([ErrorCode.InvalidRequest, ErrorCode.None], response.Results.Select(static row => row.ErrorCode));
        Assert.Equal(ErrorCode.InvalidRequest, _bench.Noted);
        Assert.Single(_bench.Cluster.Image.Acls);
    }

    private static CreateAclsRequest.AclCreation Row(sbyte type, string name, sbyte pattern, sbyte operation) =>
        new()
        {
            ResourceType = type,
            ResourceName = name,
            ResourcePatternType = pattern,
            Principal = "User:alice",
            Host = "*",
            Operation = operation,
            PermissionType = (sbyte)AclPermission.Allow,
        };

    private Task<CreateAclsResponse> CreateAsync(short version, params CreateAclsRequest.AclCreation[] rows) =>
        _bench.RoundTripAsync<CreateAclsRequest, CreateAclsResponse>(
            new CreateAclsRequest { Creations = [.. rows] },
            version
        );

    private async Task<IEnumerable<string>> DescribeAsync(short version, sbyte type, string? name)
    {
        var request = new DescribeAclsRequest
        {
            ResourceTypeFilter = type,
            ResourceNameFilter = name,
            PatternTypeFilter = Any,
            Operation = Any,
            PermissionType = Any,
        };
        var response = await _bench.RoundTripAsync<DescribeAclsRequest, DescribeAclsResponse>(request, version);
        return response.Resources.Select(static row =>
            $"{row.ResourceType} {row.ResourceName} {row.PatternType}: {string.Join(' ', row.Acls.Select(static acl => acl.Operation))}"
        );
    }
}
