# Views over views, down to the last that is allowed.
covers create
given v0
  { _id: 1 }
when { create: "v1", viewOn: "v0" }
then { ok: 1 }
when { create: "v2", viewOn: "v1" }
then { ok: 1 }
when { create: "v3", viewOn: "v2" }
then { ok: 1 }
when { create: "v4", viewOn: "v3" }
then { ok: 1 }
when { create: "v5", viewOn: "v4" }
then { ok: 1 }
when { create: "v6", viewOn: "v5" }
then { ok: 1 }
when { create: "v7", viewOn: "v6" }
then { ok: 1 }
when { create: "v8", viewOn: "v7" }
then { ok: 1 }
when { create: "v9", viewOn: "v8" }
then { ok: 1 }
when { create: "v10", viewOn: "v9" }
then { ok: 1 }
when { create: "v11", viewOn: "v10" }
then { ok: 1 }
when { create: "v12", viewOn: "v11" }
then { ok: 1 }
when { create: "v13", viewOn: "v12" }
then { ok: 1 }
when { create: "v14", viewOn: "v13" }
then { ok: 1 }
when { create: "v15", viewOn: "v14" }
then { ok: 1 }
when { create: "v16", viewOn: "v15" }
then { ok: 1 }
when { create: "v17", viewOn: "v16" }
then { ok: 1 }
when { create: "v18", viewOn: "v17" }
then { ok: 1 }
when { create: "v19", viewOn: "v18" }
then { ok: 1 }
when { create: "v20", viewOn: "v19" }
then { ok: 1 }
differs Views
when { find: "v20" }
docs
  { _id: 1 }
when { create: "v21", viewOn: "v20" }
fails ViewDepthLimitExceeded
