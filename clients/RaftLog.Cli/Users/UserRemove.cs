using RaftLog.Server.AdminApi.Explaining;

namespace RaftLog.Cli.Users;

/// <summary><c>raftlog user remove</c></summary>
internal sealed class UserRemove : Verb
{
    private readonly Argument<string> _name = Values.Name("name", "The user.");

    public UserRemove()
        : base("remove", "Remove a user's passwords. Its rules and quotas stay.", "raftlog user remove alice") => Add(_name);

    internal override async Task RunAsync(Invocation run)
    {
        var admin = (await run.ConnectAsync()).Admin;
        var user = await UserCredentials.GetAsync(admin, run.Get(_name), run.Token);
        var own = (await run.Connection.ClientOptionsAsync()).Sasl?.Mechanism;
        await run.ConfirmAndApplyAsync("UserRemove", new Change(
            $"remove user {user.Name}, who can then log in no more",
            run.Advise($"Removed user {user.Name}. Its rules would hold for the next user of that name: raftlog acl remove --user {Phrases.Word(user.Name)}"),
            new Row { { "name", user.Name } },
            async () =>
            {
                foreach (var mechanism in user.Iterations.Keys.OrderBy(mechanism => mechanism == own)) await admin.DeleteUserPasswordAsync(user.Name, mechanism, run.Token);
            }));
    }
}
