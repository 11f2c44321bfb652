using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using static RaftLog.Server.Tests.Security.AuthenticationHarness;

namespace RaftLog.Server.Tests.Security;

/// <summary>The cache of verified PLAIN passwords.</summary>
public sealed class PasswordVerifierTests : IDisposable
{
    private readonly AuthenticationHarness _harness = new();

    private long Derivations => _harness.Services.Users.Passwords.Derivations;

    public void Dispose() => _harness.Dispose();

    [Fact]
    public async Task A_correct_password_is_derived_once_and_a_wrong_password_every_time()
    {
        await _harness.SetAsync("alice", "secret");

        Assert.True(await IsAcceptedAsync("alice", "secret"));
        Assert.True(await IsAcceptedAsync("alice", "secret"));
        Assert.Equal(1, Derivations);

        Assert.False(await IsAcceptedAsync("alice", "wrong"));
        Assert.False(await IsAcceptedAsync("alice", "wrong"));
        Assert.True(await IsAcceptedAsync("alice", "secret"));
        Assert.Equal(3, Derivations);
    }

    [Fact]
    public async Task A_verified_password_is_not_accepted_for_another_user()
    {
        await _harness.SetAsync("alice", "secret");
        await _harness.SetAsync("bob", "another");
        Assert.True(await IsAcceptedAsync("alice", "secret"));

        Assert.False(await IsAcceptedAsync("bob", "secret"));
        Assert.False(await IsAcceptedAsync("unknown", "secret"));
    }

    [Theory]
    [InlineData("changed", ScramMechanism.Sha256)]
    [InlineData("changed", ScramMechanism.Sha512)]
    [InlineData(null, ScramMechanism.Sha256)]
    public async Task A_verified_password_is_rejected_after_a_change_or_deletion(string? next, ScramMechanism mechanism)
    {
        await _harness.SetAsync("alice", "secret");
        Assert.True(await IsAcceptedAsync("alice", "secret"));

        await _harness.SetAsync("alice", next, mechanism);

        Assert.False(await IsAcceptedAsync("alice", "secret"));
    }

    [Fact]
    public async Task The_configured_administrators_password_is_rejected_after_a_user_replaces_it()
    {
        Assert.True(await IsAcceptedAsync("admin", "first-secret"));

        await _harness.SetAsync("admin", "second-secret");

        Assert.False(await IsAcceptedAsync("admin", "first-secret"));
    }

    private async Task<bool> IsAcceptedAsync(string user, string password)
    {
        var authenticator = _harness.NewLogin(from: System.Net.IPAddress.Loopback);
        authenticator.SelectMechanism(Plain, 1);
        return (await SayAsync(authenticator, $"\0{user}\0{password}")).Error == ErrorCode.None;
    }
}
