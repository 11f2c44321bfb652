using RaftLog.Admin.Planning;
using RaftLog.Cli.Acls;
using RaftLog.Cli.Quotas;
using RaftLog.Cli.Users;

namespace RaftLog.Cli.Resources;

/// <summary>Plans the changes of users, ACLs and quotas.</summary>
/// <param name="plan">Receives the changes.</param>
/// <param name="run">Provides the environment variables.</param>
/// <param name="folder">The folder that password files are relative to.</param>
internal sealed class AccessPlanner(ResourcePlan plan, Invocation run, RaftLogClient client, string folder)
{
    /// <summary>Brokers reject a request with more than 10,000 changes.</summary>
    private const int AclsPerRequest = 5000;

    /// <summary>No API reveals a password, so a credential that exists is left as it is.</summary>
    internal void PlanUsers(Dictionary<string, UserDefinition> wanted, Dictionary<string, UserDefinition> current)
    {
        foreach (var name in wanted.Keys.Except(current.Keys))
            WarnOfMismatch($"user {name}", AccessRules.ProblemWithUser(name));

        // The bootstrap administrator is not listed as a user.
        if (
            run.Connection.Settings[run.Root.Connection.SaslUser] is { } self
            && wanted.ContainsKey(self)
            && !current.ContainsKey(self)
        )
            run.Terminal.WriteLines(
                $"Warning: user {self} has the name with which this command authenticates. If that is the bootstrap administrator, the new user's password replaces the administrator's."
            );
        foreach (var name in wanted.Keys.Union(current.Keys))
        {
            var (user, existing) = (wanted.GetValueOrDefault(name), current.GetValueOrDefault(name)?.Mechanisms ?? []);
            if ((user?.PasswordFile ?? user?.PasswordVariable) is not null && existing.Count > 0)
                plan.UncomparedPasswords.Add(name);
            if (user?.Mechanisms.Except(existing).ToList() is [_, ..] added && ReadPassword(name, user) is { } password)
                Add(ResourceAction.Create, name, added, mechanism =>
                    client.Admin.SetUserPasswordAsync(name, password, mechanism, ct: run.Token)
                );
            if (existing.Except(user?.Mechanisms ?? []).ToList() is not [_, ..] removed)
                continue;
            if (
                plan.Prunes
                && client.Options.Sasl is { } own
                && own.Username == name
                // RaftLog checks PLAIN against the SCRAM credentials.
                && (removed.Contains(own.Mechanism) || (own.Mechanism == SaslMechanism.Plain && user is null))
            )
                plan.Errors.Add(
                    $"user {name}: --prune would delete the credential that this command uses. Add it to the file."
                );
            Add(ResourceAction.Delete, name, removed, mechanism =>
                client.Admin.DeleteUserPasswordAsync(name, mechanism, run.Token)
            );
        }

        void Add(
            ResourceAction action,
            string name,
            List<SaslMechanism> mechanisms,
            Func<SaslMechanism, Task> change
        ) =>
            plan.Add(
                ResourceKind.Users,
                name,
                action,
                $"user {name} for {UserCredentials.MechanismsOf(mechanisms).Text}",
                [],
                async () =>
                {
                    foreach (var mechanism in mechanisms)
                        await change(mechanism);
                }
            );
    }

    /// <summary>
    /// Adds the ACLs in few requests, because the first ACL of a resource may lock the other users out.
    /// </summary>
    internal void PlanAcls(List<AclRule> wanted, List<AclRule> current)
    {
        foreach (var acl in wanted.Except(current))
            WarnOfMismatch($"an ACL of {acl.Principal} for {acl.Name}", AclCommandOptions.ProblemWith(acl));
        AclCommandOptions.WarnOfDeniedGroups(run, wanted.Except(current));
        foreach (var added in wanted.Except(current).Chunk(AclsPerRequest))
            Add(ResourceAction.Create, added, () => client.Admin.CreateAclsAsync(added, run.Token));
        foreach (var removed in current.Except(wanted).Chunk(AclsPerRequest))
            Add(ResourceAction.Delete, removed, () =>
                client.Admin.DeleteAclsAsync(Array.ConvertAll(removed, AclFilter.Of), run.Token)
            );

        void Add(ResourceAction action, AclRule[] acls, Func<Task> apply) =>
            plan.Add(
                ResourceKind.Acls,
                null,
                action,
                DisplayFormat.Count(acls.Length, "ACL"),
                acls.Select(AclCommandOptions.RowOf),
                apply
            );
    }

    internal async Task PlanQuotasAsync(
        Dictionary<QuotaEntity, Dictionary<string, double>> wanted,
        Dictionary<QuotaEntity, Dictionary<string, double>> current
    )
    {
        foreach (var entity in wanted.Keys.Except(current.Keys))
            WarnOfMismatch($"the quota of {NameOf(entity)}", QuotaCommandOptions.ProblemWith(entity));
        foreach (var entity in wanted.Keys.Union(current.Keys))
        {
            var (limits, existing) = (wanted.GetValueOrDefault(entity) ?? [], current.GetValueOrDefault(entity) ?? []);
            await AddAsync(
                existing.Count == 0 ? ResourceAction.Create : ResourceAction.Change,
                entity,
                [.. limits.Except(existing)]
            );
            await AddAsync(ResourceAction.Delete, entity, [.. existing.Where(each => !limits.ContainsKey(each.Key))]);
        }

        async Task AddAsync(ResourceAction action, QuotaEntity entity, List<KeyValuePair<string, double>> limits)
        {
            var changes = limits.ToDictionary(
                static each => each.Key,
                each => action == ResourceAction.Delete ? null : (double?)each.Value
            );
            if (
                limits.Count > 0
                && (
                    action == ResourceAction.Delete
                    || await plan.ValidateAsync(
                        $"quotas of {NameOf(entity)}",
                        client.Admin.Quotas.AlterAsync(entity, changes, run.Token, validateOnly: true)
                    )
                )
            )
                plan.Add(
                    ResourceKind.Quotas,
                    null,
                    action,
                    DisplayFormat.Count(limits.Count, "quota"),
                    QuotaCommandOptions.RowsOf(entity, limits),
                    () => client.Admin.AlterQuotasAsync(entity, changes, run.Token)
                );
        }
    }

    private static string NameOf(QuotaEntity entity) =>
        string.Join(
            " and ",
            ClusterResources
                .RowOf(entity)
                .Select(static each => $"{each.Name} {each.Value.Value as string ?? "(default)"}")
        );

    /// <summary>A mismatch is not an error, because the export of another cluster may contain it.</summary>
    private void WarnOfMismatch(string subject, string? problem)
    {
        if (problem is not null)
            run.Terminal.WriteLines($"Warning: {subject} never matches. {problem}");
    }

    private string? ReadPassword(string name, UserDefinition user)
    {
        string? password = null;
        string? problem;
        try
        {
            password =
                user.PasswordFile is { } file ? UserFile.ReadSecret("passwordFile", Path.GetFullPath(file, folder))
                : user.PasswordVariable is { } variable ? run.CliEnvironment.Variable(variable)
                : null;
            problem =
                password is not null ? UserCredentials.CheckPassword(password)
                : user.PasswordVariable is null ? "It needs a password. Add passwordVariable or passwordFile."
                // A password that was put there by mistake rarely has only capitals.
                : user.PasswordVariable.Any(char.IsLower) ? "The variable that passwordVariable names is not set."
                : $"Set the variable {user.PasswordVariable} to its password.";
        }
        catch (CliException e)
        {
            problem = $"{e.Message} {e.Reason}";
        }

        if (problem is not null)
            plan.Errors.Add($"user {name}: {problem}");
        return problem is null ? password : null;
    }
}
