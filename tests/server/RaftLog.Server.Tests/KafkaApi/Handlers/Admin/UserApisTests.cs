using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Server.Tests.KafkaApi.Handlers.Admin.AdminRequests;

namespace RaftLog.Server.Tests.KafkaApi.Handlers.Admin;

/// <summary>Users and their credentials, as <c>kafka-configs --entity-type users</c> asks for them.</summary>
public sealed class UserApisTests
{
    [Fact]
    public async Task Users_are_described_by_mechanism_and_iterations_alone()
    {
        using var bench = new AdminHarness();
        await AlterAsync(bench, Upsertion("bob", 1, iterations: 8192), Upsertion("alice", 2), Upsertion("alice", 1));

        foreach (var users in (List<DescribeUserScramCredentialsRequest.UserName>?[])[null, []])
        {
            var all = await DescribeAsync(bench, users);

            Assert.Equal(["alice: None 1/4096 2/4096", "bob: None 1/8192"], all.Results.Select(Words));
        }
    }

    [Fact]
    public async Task Unknown_and_duplicate_users_get_Kafka_error_messages()
    {
        using var bench = new AdminHarness();
        await AlterAsync(bench, Upsertion("alice", 1));

        var response = await DescribeAsync(
            bench,
            [new() { Name = "alice" }, new() { Name = "eve" }, new() { Name = "alice" }]
        );

        Assert.Equal(["alice: DuplicateResource", "eve: ResourceNotFound"], response.Results.Select(Words));
        Assert.Equal(
            "Cannot describe SCRAM credentials for the same user twice in a single request: alice",
            response.Results[0].ErrorMessage
        );
        Assert.Equal(
            "Attempt to describe a user credential that does not exist: eve",
            response.Results[1].ErrorMessage
        );
    }

    [Fact]
    public async Task A_salted_password_of_the_wrong_length_and_an_unknown_mechanism_are_refused()
    {
        using var bench = new AdminHarness();
        var cut = Upsertion("cut", 1);
        cut.SaltedPassword = cut.SaltedPassword[..^1];
        var strange = Upsertion("strange", 1);
        strange.Mechanism = 7;

        var response = await AlterAsync(bench, cut, strange);

        Assert.Equal(
            [ErrorCode.UnacceptableCredential, ErrorCode.UnsupportedSaslMechanism],
            response.Results.Select(static row => row.ErrorCode)
        );
        Assert.Empty(bench.Cluster.Image.Users);
    }

    [Fact]
    public async Task A_deleted_credential_is_gone()
    {
        using var bench = new AdminHarness();
        await AlterAsync(bench, Upsertion("alice", 1));

        var request = new AlterUserScramCredentialsRequest { Deletions = [new() { Name = "alice", Mechanism = 1 }] };
        var first = await bench.RoundTripAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            request,
            0
        );
        var second = await bench.RoundTripAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            request,
            0
        );

        Assert.Equal(ErrorCode.None, Assert.Single(first.Results).ErrorCode);
        Assert.Equal(ErrorCode.ResourceNotFound, Assert.Single(second.Results).ErrorCode);
        Assert.Empty((await DescribeAsync(bench, null)).Results);
    }

    private static Task<AlterUserScramCredentialsResponse> AlterAsync(
        AdminHarness bench,
        params AlterUserScramCredentialsRequest.ScramCredentialUpsertion[] rows
    ) =>
        bench.RoundTripAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            new() { Upsertions = [.. rows] },
            0
        );

    private static Task<DescribeUserScramCredentialsResponse> DescribeAsync(
        AdminHarness bench,
        List<DescribeUserScramCredentialsRequest.UserName>? users
    ) =>
        bench.RoundTripAsync<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(
            new() { Users = users },
            0
        );

    private static string Words(DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult row) =>
        string.Join(
            ' ',
            [
                $"{row.User}: {row.ErrorCode}",
                .. row.CredentialInfos.Select(static info => $"{info.Mechanism}/{info.Iterations}"),
            ]
        );
}
