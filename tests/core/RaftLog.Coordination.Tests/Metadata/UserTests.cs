using RaftLog.Coordination.Metadata;
using RaftLog.Coordination.Metadata.Records;
using RaftLog.Protocol;

namespace RaftLog.Coordination.Tests.Metadata;

public class UserTests
{
    private readonly Controller _controller = new();

    [Fact]
    public void A_user_exists_as_long_as_there_is_a_credential()
    {
        var first = Controller.Credential(ScramMechanism.Sha256, seed: 1);
        var second = Controller.Credential(ScramMechanism.Sha256, seed: 9);

        Assert.Equal(ErrorCode.None, Alter(new ScramAlteration("alice", ScramMechanism.Sha256, first)));
        Assert.Equal(
            ErrorCode.None,
            Alter(new ScramAlteration("alice", ScramMechanism.Sha512, Controller.Credential(ScramMechanism.Sha512)))
        );
        Assert.Equal(ErrorCode.None, Alter(new ScramAlteration("alice", ScramMechanism.Sha256, second)));
        Assert.Same(second, _controller.Image.Users["alice"].Sha256);

        Assert.Equal(ErrorCode.None, Alter(new ScramAlteration("alice", ScramMechanism.Sha256, null)));
        Assert.Null(_controller.Image.Users["alice"].Sha256);
        Assert.NotNull(_controller.Image.Users["alice"].Sha512);
        Assert.Equal(ErrorCode.None, Alter(new ScramAlteration("alice", ScramMechanism.Sha512, null)));
        Assert.Empty(_controller.Image.Users);
    }

    [Fact]
    public void One_request_may_give_a_user_both_mechanisms()
    {
        var results = _controller.Run(
            _controller.Machine.DecideAlterScramCredentials([
                Given("alice", ScramMechanism.Sha256),
                Given("bob", ScramMechanism.Sha256),
                Given("alice", ScramMechanism.Sha512),
            ])
        );

        Assert.Equal([new("alice"), new("bob")], results);
        Assert.Equal(2, _controller.Image.Users["alice"].Credentials.Count());
    }

    [Fact]
    public void Rejections_use_the_Kafka_error_codes_and_messages()
    {
        AssertRefused(ErrorCode.UnacceptableCredential, "Username must not be empty", Given("", ScramMechanism.Sha256));
        AssertRefused(ErrorCode.UnsupportedSaslMechanism, "Unknown SCRAM mechanism", Given("alice", (ScramMechanism)3));
        AssertRefused(
            ErrorCode.UnacceptableCredential,
            "Too few iterations",
            Given("alice", ScramMechanism.Sha256, 4095)
        );
        AssertRefused(
            ErrorCode.UnacceptableCredential,
            "Too many iterations",
            Given("alice", ScramMechanism.Sha256, 16385)
        );
        AssertRefused(
            ErrorCode.ResourceNotFound,
            "Attempt to delete a user credential that does not exist",
            new ScramAlteration("alice", ScramMechanism.Sha256, null)
        );
        AssertRefused(
            ErrorCode.DuplicateResource,
            "A user credential cannot be altered twice in the same request",
            Given("alice", ScramMechanism.Sha256),
            new ScramAlteration("alice", ScramMechanism.Sha256, null)
        );
    }

    [Fact]
    public void An_unusable_credential_is_rejected()
    {
        var shortKey = Controller.Credential(ScramMechanism.Sha256);

        Assert.Equal(
            ErrorCode.UnacceptableCredential,
            Alter(new ScramAlteration("alice", ScramMechanism.Sha512, shortKey))
        );
        Assert.Equal(
            ErrorCode.UnacceptableCredential,
            Alter(new ScramAlteration("alice", ScramMechanism.Sha256, shortKey with { Salt = [] }))
        );
    }

    [Fact]
    public void A_rejected_row_leaves_its_user_unchanged_while_other_users_are_altered()
    {
        var results = _controller.Run(
            _controller.Machine.DecideAlterScramCredentials([
                Given("alice", ScramMechanism.Sha256),
                Given("alice", ScramMechanism.Sha512, 1),
                Given("bob", ScramMechanism.Sha256),
            ])
        );

        Assert.Equal([ErrorCode.UnacceptableCredential, ErrorCode.None], results.Select(static r => r.Error));
        Assert.Equal(["bob"], _controller.Image.Users.Keys);
    }

    [Fact]
    public void The_text_of_a_credential_shows_none_of_its_bytes()
    {
        var record = new SetScramCredentialRecord(
            "alice",
            ScramMechanism.Sha256,
            Controller.Credential(ScramMechanism.Sha256, seed: 0xAB)
        );

        Assert.Equal("ScramCredential of 4096 iterations", record.Credential.ToString());
        Assert.EndsWith(
            "Credential = ScramCredential of 4096 iterations }",
            record.ToString(),
            StringComparison.Ordinal
        );
    }

    private static ScramAlteration Given(
        string user,
        ScramMechanism mechanism,
        int iterations = ScramCredential.IterationsMin
    ) => new(user, mechanism, Controller.Credential(mechanism, iterations: iterations));

    private ErrorCode Alter(ScramAlteration row) =>
        _controller.Run(_controller.Machine.DecideAlterScramCredentials([row])).Single().Error;

    private void AssertRefused(ErrorCode error, string text, params ScramAlteration[] rows)
    {
        var decision = _controller.Machine.DecideAlterScramCredentials([.. rows]);
        Assert.Empty(decision.Records);
        var result = Assert.Single(decision.Result);
        Controller.AssertRefused(error, text, result.Error, result.Message);
    }
}
