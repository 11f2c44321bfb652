using RaftLog.Cli.Status;

namespace RaftLog.Cli.Users;

/// <summary><c>raftlog user remove</c></summary>
internal sealed class UserRemove : Verb
{
    private readonly Argument<string> _name = Values.NameArgument("name", "The user.");

    public UserRemove()
        : base(
            "remove",
            "Delete a user's SCRAM credentials. The user's ACLs and quotas are kept.",
            "raftlog user remove alice"
        ) => Add(_name);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await CurrentMetadata.ConnectAsync(run);
        var user = await UserCredentials.GetAsync(admin, run.Get(_name), run.Token);
        var currentMechanism = (await run.Connection.ClientOptionsAsync()).Sasl?.Mechanism;
        await run.ConfirmAndApplyAsync(
            "UserRemove",
            new PlannedChange(
                $"remove user {user.Name}, who will no longer be able to authenticate",
                run.WithConnectionFlags(
                    $"Removed user {user.Name}. The user's ACLs remain and would apply to a new user with that name. To remove them: raftlog acl remove --user {Phrases.ShellArgument(user.Name)}"
                ),
                new Row { { "name", user.Name } },
                async () =>
                {
                    foreach (var mechanism in user.Iterations.Keys.OrderBy(mechanism => mechanism == currentMechanism))
                        await admin.DeleteUserPasswordAsync(user.Name, mechanism, run.Token);
                }
            )
        );
    }
}
