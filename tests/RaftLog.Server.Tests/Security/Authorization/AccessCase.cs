using RaftLog.Protocol;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.Tests.Security.Authorization;

/// <summary>A request, the permissions it takes, and what comes of it with and without them.</summary>
/// <param name="Title">What is done, in words.</param>
/// <param name="Api">The API.</param>
/// <param name="Version">Its version.</param>
/// <param name="Request">The request, made with the ids of topics.</param>
/// <param name="Works">
/// What is seen of the answer when all permissions are there: <see cref="ResponseInspector.ErrorsIn"/>, or what
/// <see cref="Sees"/> finds.
/// </param>
/// <param name="Needs">The permissions.</param>
internal sealed record AccessCase(
    string Title,
    ApiKey Api,
    short Version,
    Func<Func<string, Guid>, IWireMessage> Request,
    string Works,
    params AccessNeed[] Needs
)
{
    /// <summary>What to look at in the answer; its errors when null.</summary>
    internal Func<IWireMessage, string>? Sees { get; init; }

    /// <summary>What Apache Kafka does otherwise once it is allowed; the permissions are the same.</summary>
    internal string? WorksInKafka { get; init; }

    internal string See(IWireMessage response) => Sees is null ? ResponseInspector.ErrorsIn(response) : Sees(response);

    public override string ToString() => Title;
}

/// <summary>One permission of a request.</summary>
/// <param name="Check">The permission.</param>
/// <param name="Name">The resource.</param>
/// <param name="Without">What is seen when this one is missing and the others are there.</param>
internal sealed record AccessNeed(AccessCheck Check, string Name, string Without);
