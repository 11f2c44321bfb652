namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The evidence that a save repeats an earlier save of an entity, from weak to strong.</summary>
internal enum Repeat
{
    /// <summary>The entity was reloaded, or is only a shared part of other work.</summary>
    None,

    /// <summary>A reload has left out an owned entity, or one that an event's handler has added.</summary>
    Owned,

    /// <summary>The entity is saved with other values.</summary>
    Entity,

    /// <summary>The entity is saved again with the same values.</summary>
    Values,

    /// <summary>The same, as an insert or by the same execution strategy, so the earlier save is undone.</summary>
    Retry,
}
