// Generated from the contracts (tests/tools/docgen/verify_tables.py): `make generate` writes this file.

export const ROWS = {
  "- plan": [
    "planned"
  ],
  "aborted discharge": [
    "discharged"
  ],
  "aborted position": [
    "aborted"
  ],
  "aborted recover": [
    "recovery"
  ],
  "aborted seen": [
    "aborted"
  ],
  "aborted undo": [
    "started",
    "at_border",
    "offered",
    "disputed",
    "held",
    "handed_over",
    "overdue",
    "arrived",
    "sent_back",
    "aborted"
  ],
  "arrived control": [
    "arrived"
  ],
  "arrived forward": [
    "discharged"
  ],
  "arrived give_up": [
    "aborted"
  ],
  "arrived incident": [
    "arrived",
    "held",
    "aborted"
  ],
  "arrived position": [
    "arrived"
  ],
  "arrived seen": [
    "arrived"
  ],
  "arrived send_back": [
    "sent_back"
  ],
  "arrived undo": [
    "handed_over",
    "overdue",
    "arrived",
    "held"
  ],
  "arrived unload": [
    "discharged",
    "unloaded",
    "handed_over"
  ],
  "at_border control": [
    "at_border"
  ],
  "at_border give_up": [
    "aborted"
  ],
  "at_border incident": [
    "at_border",
    "held",
    "aborted"
  ],
  "at_border load": [
    "at_border"
  ],
  "at_border offer": [
    "offered"
  ],
  "at_border position": [
    "at_border"
  ],
  "at_border reach_border": [
    "at_border"
  ],
  "at_border reroute": [
    "started"
  ],
  "at_border seen": [
    "at_border"
  ],
  "at_border turn_back": [
    "returned"
  ],
  "at_border undo": [
    "at_border",
    "started",
    "overdue",
    "offered",
    "held"
  ],
  "discharged position": [
    "discharged"
  ],
  "discharged seen": [
    "discharged"
  ],
  "discharged undo": [
    "offered",
    "disputed",
    "handed_over",
    "overdue",
    "arrived",
    "discrepancy",
    "recovery",
    "aborted",
    "returned",
    "discharged"
  ],
  "discrepancy discharge": [
    "discharged"
  ],
  "discrepancy discrepancy": [
    "discrepancy"
  ],
  "discrepancy give_up": [
    "discrepancy"
  ],
  "discrepancy position": [
    "discrepancy"
  ],
  "discrepancy recover": [
    "recovery"
  ],
  "discrepancy seen": [
    "discrepancy"
  ],
  "discrepancy undo": [
    "unloaded",
    "discrepancy"
  ],
  "disputed control": [
    "disputed"
  ],
  "disputed give_up": [
    "aborted"
  ],
  "disputed incident": [
    "disputed",
    "held",
    "aborted"
  ],
  "disputed position": [
    "disputed"
  ],
  "disputed reach_border": [
    "disputed"
  ],
  "disputed resolve": [
    "disputed",
    "handed_over",
    "returned",
    "discharged"
  ],
  "disputed seen": [
    "disputed"
  ],
  "disputed undo": [
    "disputed",
    "offered",
    "held"
  ],
  "handed_over arrive": [
    "arrived",
    "discharged"
  ],
  "handed_over control": [
    "handed_over"
  ],
  "handed_over incident": [
    "handed_over",
    "held",
    "aborted"
  ],
  "handed_over position": [
    "handed_over"
  ],
  "handed_over reach_border": [
    "handed_over"
  ],
  "handed_over seen": [
    "handed_over"
  ],
  "handed_over send_back": [
    "sent_back"
  ],
  "handed_over undo": [
    "handed_over",
    "offered",
    "disputed",
    "arrived",
    "held",
    "overdue"
  ],
  "held abort": [
    "aborted"
  ],
  "held control": [
    "held"
  ],
  "held give_up": [
    "aborted"
  ],
  "held incident": [
    "held",
    "aborted"
  ],
  "held position": [
    "held"
  ],
  "held reach_border": [
    "held"
  ],
  "held resume": [
    "started",
    "at_border",
    "offered",
    "handed_over",
    "disputed",
    "arrived",
    "sent_back"
  ],
  "held seen": [
    "held"
  ],
  "held undo": [
    "held",
    "started",
    "at_border",
    "offered",
    "disputed",
    "handed_over",
    "overdue",
    "arrived",
    "sent_back"
  ],
  "loaded control": [
    "loaded"
  ],
  "loaded give_up": [
    "refused"
  ],
  "loaded load": [
    "loaded"
  ],
  "loaded refuse_start": [
    "refused"
  ],
  "loaded reroute": [
    "loaded"
  ],
  "loaded seal": [
    "sealed"
  ],
  "loaded seen": [
    "loaded"
  ],
  "loaded start": [
    "started"
  ],
  "loaded undo": [
    "planned",
    "loaded"
  ],
  "offered accept": [
    "handed_over",
    "discharged"
  ],
  "offered accept_with_differences": [
    "disputed"
  ],
  "offered control": [
    "offered"
  ],
  "offered incident": [
    "offered",
    "held",
    "aborted"
  ],
  "offered position": [
    "offered"
  ],
  "offered reach_border": [
    "offered"
  ],
  "offered refuse_handover": [
    "at_border"
  ],
  "offered seen": [
    "offered"
  ],
  "offered undo": [
    "offered",
    "at_border",
    "held"
  ],
  "overdue arrive": [
    "arrived",
    "discharged"
  ],
  "overdue control": [
    "overdue"
  ],
  "overdue give_up": [
    "aborted"
  ],
  "overdue incident": [
    "overdue",
    "held",
    "aborted"
  ],
  "overdue position": [
    "overdue"
  ],
  "overdue reach_border": [
    "overdue",
    "at_border"
  ],
  "overdue reroute": [
    "started"
  ],
  "overdue resolve_overdue": [
    "started",
    "handed_over",
    "aborted",
    "recovery"
  ],
  "overdue seen": [
    "overdue"
  ],
  "overdue undo": [
    "overdue"
  ],
  "planned give_up": [
    "refused"
  ],
  "planned load": [
    "loaded"
  ],
  "planned refuse_start": [
    "refused"
  ],
  "planned reroute": [
    "planned"
  ],
  "planned seen": [
    "planned"
  ],
  "planned start": [
    "started"
  ],
  "planned undo": [
    "planned"
  ],
  "recovery discharge": [
    "discharged"
  ],
  "recovery give_up": [
    "recovery"
  ],
  "recovery position": [
    "recovery"
  ],
  "recovery seen": [
    "recovery"
  ],
  "recovery undo": [
    "discrepancy",
    "aborted",
    "overdue",
    "recovery"
  ],
  "refused undo": [
    "planned",
    "loaded",
    "sealed"
  ],
  "returned discharge": [
    "discharged"
  ],
  "returned position": [
    "returned"
  ],
  "returned seen": [
    "returned"
  ],
  "returned undo": [
    "at_border",
    "disputed",
    "sent_back",
    "returned"
  ],
  "sealed control": [
    "sealed"
  ],
  "sealed give_up": [
    "refused"
  ],
  "sealed load": [
    "sealed"
  ],
  "sealed refuse_start": [
    "refused"
  ],
  "sealed reroute": [
    "sealed"
  ],
  "sealed seal": [
    "sealed"
  ],
  "sealed seen": [
    "sealed"
  ],
  "sealed start": [
    "started"
  ],
  "sealed undo": [
    "sealed",
    "loaded"
  ],
  "sent_back control": [
    "sent_back"
  ],
  "sent_back give_up": [
    "aborted"
  ],
  "sent_back incident": [
    "sent_back",
    "held",
    "aborted"
  ],
  "sent_back position": [
    "sent_back"
  ],
  "sent_back seen": [
    "sent_back"
  ],
  "sent_back take_back": [
    "returned"
  ],
  "sent_back undo": [
    "handed_over",
    "arrived",
    "unloaded",
    "sent_back",
    "held"
  ],
  "started control": [
    "started"
  ],
  "started incident": [
    "started",
    "held",
    "aborted"
  ],
  "started load": [
    "started"
  ],
  "started position": [
    "started"
  ],
  "started reach_border": [
    "started",
    "at_border"
  ],
  "started reroute": [
    "started"
  ],
  "started seen": [
    "started"
  ],
  "started undo": [
    "started",
    "sealed",
    "planned",
    "loaded",
    "held",
    "overdue",
    "at_border"
  ],
  "unloaded control": [
    "unloaded"
  ],
  "unloaded discrepancy": [
    "discrepancy"
  ],
  "unloaded give_up": [
    "unloaded"
  ],
  "unloaded position": [
    "unloaded"
  ],
  "unloaded seen": [
    "unloaded"
  ],
  "unloaded send_back": [
    "sent_back"
  ],
  "unloaded undo": [
    "arrived",
    "unloaded"
  ]
};

export const DECLARATION_REPLAY = {
  "statuses": {
    "- lodge": [
      "lodged"
    ],
    "accepted accept_amendment": [
      "accepted"
    ],
    "accepted attach": [
      "accepted"
    ],
    "accepted control": [
      "under_control"
    ],
    "accepted correct_number": [
      "accepted"
    ],
    "accepted free_trucks": [
      "accepted"
    ],
    "accepted invalidate": [
      "invalidated"
    ],
    "accepted name_carrier": [
      "accepted"
    ],
    "accepted refuse": [
      "refused"
    ],
    "accepted refuse_amendment": [
      "accepted"
    ],
    "accepted refuse_invalidation": [
      "accepted"
    ],
    "accepted release": [
      "released"
    ],
    "accepted request_amendment": [
      "accepted"
    ],
    "accepted request_invalidation": [
      "accepted"
    ],
    "cleared accept_amendment": [
      "cleared",
      "released"
    ],
    "cleared attach": [
      "cleared"
    ],
    "cleared correct": [
      "cleared",
      "released"
    ],
    "cleared correct_number": [
      "cleared"
    ],
    "cleared free_trucks": [
      "cleared"
    ],
    "cleared name_carrier": [
      "cleared"
    ],
    "cleared refuse_amendment": [
      "cleared"
    ],
    "cleared reopen": [
      "released"
    ],
    "cleared request_amendment": [
      "cleared"
    ],
    "invalidated attach": [
      "invalidated"
    ],
    "invalidated correct_number": [
      "invalidated"
    ],
    "invalidated free_trucks": [
      "invalidated"
    ],
    "invalidated name_carrier": [
      "invalidated"
    ],
    "invalidated reopen": [
      "lodged",
      "registered",
      "accepted",
      "under_control",
      "released"
    ],
    "lodged attach": [
      "lodged"
    ],
    "lodged free_trucks": [
      "lodged"
    ],
    "lodged invalidate": [
      "invalidated"
    ],
    "lodged name_carrier": [
      "lodged"
    ],
    "lodged refuse_invalidation": [
      "lodged"
    ],
    "lodged register": [
      "registered"
    ],
    "lodged reject": [
      "rejected"
    ],
    "lodged request_invalidation": [
      "lodged"
    ],
    "refused attach": [
      "refused"
    ],
    "refused correct_number": [
      "refused"
    ],
    "refused free_trucks": [
      "refused"
    ],
    "refused name_carrier": [
      "refused"
    ],
    "refused reopen": [
      "accepted",
      "under_control",
      "registered"
    ],
    "registered accept": [
      "accepted"
    ],
    "registered accept_amendment": [
      "accepted"
    ],
    "registered attach": [
      "registered"
    ],
    "registered correct_number": [
      "registered"
    ],
    "registered free_trucks": [
      "registered"
    ],
    "registered invalidate": [
      "invalidated"
    ],
    "registered name_carrier": [
      "registered"
    ],
    "registered refuse_amendment": [
      "accepted"
    ],
    "registered refuse_invalidation": [
      "registered"
    ],
    "registered reject": [
      "rejected"
    ],
    "registered request_amendment": [
      "registered"
    ],
    "registered request_invalidation": [
      "registered"
    ],
    "rejected attach": [
      "rejected"
    ],
    "rejected free_trucks": [
      "rejected"
    ],
    "rejected name_carrier": [
      "rejected"
    ],
    "rejected reopen": [
      "lodged",
      "registered"
    ],
    "released accept_amendment": [
      "released"
    ],
    "released attach": [
      "released"
    ],
    "released clear": [
      "cleared"
    ],
    "released correct": [
      "released"
    ],
    "released correct_number": [
      "released"
    ],
    "released free_trucks": [
      "released"
    ],
    "released invalidate": [
      "invalidated"
    ],
    "released name_carrier": [
      "released"
    ],
    "released refuse_amendment": [
      "released"
    ],
    "released refuse_invalidation": [
      "released"
    ],
    "released reopen": [
      "accepted"
    ],
    "released request_amendment": [
      "released"
    ],
    "released request_invalidation": [
      "released"
    ],
    "under_control attach": [
      "under_control"
    ],
    "under_control control_result": [
      "accepted"
    ],
    "under_control correct_number": [
      "under_control"
    ],
    "under_control free_trucks": [
      "under_control"
    ],
    "under_control invalidate": [
      "invalidated"
    ],
    "under_control name_carrier": [
      "under_control"
    ],
    "under_control refuse": [
      "refused"
    ],
    "under_control refuse_invalidation": [
      "under_control"
    ],
    "under_control request_invalidation": [
      "under_control"
    ]
  },
  "recognitions": {
    "none recognise": [
      "recognised"
    ],
    "none refuse_recognition": [
      "refused"
    ],
    "recognised recognise": [
      "recognised"
    ],
    "recognised suspend_recognition": [
      "suspended"
    ],
    "recognised withdraw_recognition": [
      "withdrawn"
    ],
    "refused recognise": [
      "recognised"
    ],
    "suspended resume_recognition": [
      "recognised"
    ],
    "suspended withdraw_recognition": [
      "withdrawn"
    ],
    "withdrawn recognise": [
      "recognised"
    ]
  },
  "ended": [
    "rejected",
    "refused",
    "invalidated",
    "cleared"
  ],
  "imports": [
    "declare_import",
    "amend_import",
    "control_import",
    "release_import",
    "clear_import",
    "cancel_import",
    "assign_import"
  ]
};

export const DEADLINES = {
  "started": "overdue",
  "handed_over": "overdue",
  "offered": "at_border",
  "disputed": "returned"
};

export const INCIDENT_CONSEQUENCES = {
  "01": "held",
  "02": "held",
  "03": "same",
  "04": "same",
  "05": "same",
  "06": "same",
  "07": "held",
  "deviation": "same",
  "seal_broken": "held",
  "goods_transferred": "held",
  "imminent_danger": "held",
  "accident": "held",
  "vehicle_changed": "held",
  "goods_destroyed": "aborted",
  "customs_opened": "held",
  "customs_hold": "held"
};

export const VEHICLE_CHANGES = [
  "goods_transferred",
  "vehicle_changed"
];

export const SEAL_BECOMES = {
  "01": "broken",
  "02": "broken",
  "seal_broken": "broken",
  "customs_opened": "opened"
};

export const BESIDE = [
  "control",
  "seen",
  "incident",
  "reach_border",
  "resolve",
  "give_up"
];

export const FOR_GOOD = [
  "plan",
  "load",
  "seal",
  "reach_border"
];

export const MOVEMENT_PROGRESS = [
  "state",
  "since_ms",
  "since_statement",
  "by",
  "truck",
  "vehicle",
  "came_from",
  "deadline_s",
  "remaining_s",
  "loaded_mass_g",
  "truck_at_border_ms",
  "gate_at_border_ms",
  "differences",
  "departure_decision",
  "destination_decision",
  "vehicle_changed",
  "incident_count",
  "findings",
  "reason",
  "guarantee_free_ms"
];

export const TIMELINE = [
  "phase",
  "milestone",
  "moved_ms",
  "flags",
  "reason_code",
  "late_since_ms",
  "trailer",
  "vehicle_left",
  "manifest",
  "nominees",
  "assumed_tare_g",
  "weighed_by",
  "count_is_final",
  "finding_count",
  "has_its_keys",
  "undo",
  "custody",
  "lots",
  "measures",
  "steps",
  "readings",
  "findings",
  "amendments",
  "proposals",
  "rulings",
  "breaches",
  "notes"
];

export const TIMELINE_ENTRIES = {
  "custody": [
    "authority",
    "liable",
    "statement",
    "happened_ms",
    "recorded_ms"
  ],
  "lots": [
    "ucr",
    "mass_g",
    "place",
    "breached",
    "booked",
    "booked_g"
  ],
  "measures": [
    "unit",
    "reference",
    "latest",
    "findings_before"
  ],
  "steps": [
    "event",
    "what",
    "state",
    "by",
    "statement",
    "happened_ms",
    "recorded_ms",
    "void"
  ],
  "readings": [
    "event",
    "mass_g",
    "tare_g",
    "goods_g",
    "quantities",
    "seals",
    "containers",
    "vehicle",
    "trailer",
    "remark",
    "authority",
    "by",
    "statement",
    "happened_ms",
    "recorded_ms"
  ],
  "findings": [
    "number",
    "kind",
    "subject",
    "expected",
    "seen",
    "line",
    "authority",
    "by",
    "statement",
    "happened_ms",
    "recorded_ms",
    "verdict",
    "reason_code",
    "reason",
    "answered_by",
    "answer_statement",
    "answered_ms"
  ],
  "amendments": [
    "changes",
    "reason_code",
    "reason",
    "by",
    "statement",
    "happened_ms",
    "recorded_ms"
  ],
  "rulings": [
    "result",
    "goods_g",
    "paper_sha256",
    "signed_on",
    "signatures",
    "happened_ms",
    "recorded_ms"
  ],
  "breaches": [
    "kind",
    "subject",
    "statement",
    "happened_ms",
    "recorded_ms"
  ],
  "notes": [
    "kind",
    "result",
    "status",
    "settles",
    "sha256",
    "record",
    "ledger",
    "line",
    "text",
    "authority",
    "by",
    "statement",
    "recorded_ms"
  ]
};

export const SUPPLEMENT_DEFAULTS = {
  "load_number": 0,
  "load_changed_ms": 0,
  "request": "",
  "stowage": [],
  "removed": [],
  "list_rulings": [],
  "gained_g": 0,
  "items": [],
  "undeclared": [],
  "keeps_documents": 0,
  "additions": {}
};

export const DECLARATION = [
  "ucr",
  "status",
  "version",
  "home",
  "home_country",
  "partner",
  "partner_country",
  "declarant",
  "carrier",
  "lodged_ms",
  "lodged_statement",
  "since_ms",
  "since_statement",
  "by",
  "number",
  "content",
  "amendment",
  "amendment_reason",
  "invalidation_reason",
  "control",
  "control_result",
  "reasons",
  "recognition",
  "movements_open",
  "exits",
  "exit_evidence",
  "flagged",
  "extension"
];

export const IMPORT = [
  "number",
  "state",
  "since_ms",
  "since_statement",
  "by",
  "control",
  "receipt",
  "figures",
  "figures_statement",
  "movements",
  "follows_refusal"
];

export const FREEING = [
  "freed_by",
  "freed_objections",
  "handover_ms",
  "closed_by",
  "closed_objections",
  "last_refusal"
];

export const FREEING_PREFIX = "freeing/";

export const RECORDED_PREDECESSOR = 4294967296;

export const RECOGNITION = [
  "state",
  "version",
  "number",
  "reason",
  "legal_basis",
  "by",
  "since_ms",
  "statement"
];

export const RECORD_SHAPES = {
  "declaration": {
    "length": 29,
    "parts": {
      "16": {
        "length": 12,
        "parts": {
          "0": {
            "encoded": {
              "keys": [
                "consignor",
                "consignee",
                "origin",
                "destination",
                "gross_mass_g",
                "goods",
                "goods_list",
                "containers",
                "documents",
                "value",
                "commitments",
                "envelope_sha256",
                "net_mass_g",
                "packages",
                "package_kind",
                "trade_country",
                "procedure",
                "offices",
                "delivery_terms",
                "transport_mode",
                "vehicles",
                "parties",
                "trusted_traders",
                "valuation",
                "national_fields",
                "original",
                "attachments"
              ],
              "parts": {
                "goods": {
                  "each": {
                    "keys": [
                      "hs",
                      "description",
                      "mass_g",
                      "packages",
                      "value",
                      "dangerous",
                      "gross_mass_g",
                      "specification",
                      "tariff_codes",
                      "quantities",
                      "origin",
                      "producer",
                      "package_kind",
                      "containers",
                      "valuation",
                      "national_fields"
                    ],
                    "parts": {
                      "value": {
                        "keys": [
                          "amount",
                          "currency"
                        ],
                        "parts": {}
                      },
                      "dangerous": {
                        "keys": [
                          "un",
                          "class",
                          "packing_group"
                        ],
                        "parts": {}
                      },
                      "tariff_codes": {
                        "each": {
                          "keys": [
                            "country",
                            "code",
                            "extension"
                          ],
                          "parts": {}
                        }
                      },
                      "quantities": {
                        "each": {
                          "keys": [
                            "amount",
                            "unit",
                            "kind"
                          ],
                          "parts": {}
                        }
                      },
                      "producer": {
                        "keys": [
                          "registration",
                          "name",
                          "country"
                        ],
                        "parts": {}
                      },
                      "valuation": {
                        "keys": [
                          "unit_price",
                          "freight",
                          "insurance",
                          "other_charges",
                          "customs_value",
                          "statistical_value"
                        ],
                        "parts": {
                          "unit_price": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "freight": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "insurance": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "other_charges": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "customs_value": {
                            "keys": [
                              "amount",
                              "currency"
                            ],
                            "parts": {}
                          },
                          "statistical_value": {
                            "keys": [
                              "amount",
                              "currency"
                            ],
                            "parts": {}
                          }
                        }
                      },
                      "national_fields": {
                        "each": {
                          "keys": [
                            "name",
                            "text"
                          ],
                          "parts": {}
                        }
                      }
                    }
                  }
                },
                "goods_list": {
                  "keys": [
                    "sha256",
                    "items",
                    "mass_g",
                    "hs",
                    "dangerous",
                    "sealed",
                    "gross_mass_g",
                    "tariff_codes",
                    "quantities",
                    "origins",
                    "producers",
                    "documents",
                    "certificates"
                  ],
                  "parts": {
                    "dangerous": {
                      "each": {
                        "keys": [
                          "un",
                          "class",
                          "packing_group"
                        ],
                        "parts": {}
                      }
                    },
                    "tariff_codes": {
                      "each": {
                        "keys": [
                          "country",
                          "codes"
                        ],
                        "parts": {}
                      }
                    },
                    "quantities": {
                      "each": {
                        "keys": [
                          "unit",
                          "totals"
                        ],
                        "parts": {}
                      }
                    },
                    "certificates": {
                      "each": {
                        "keys": [
                          "certificate",
                          "numbers"
                        ],
                        "parts": {}
                      }
                    }
                  }
                },
                "documents": {
                  "each": {
                    "keys": [
                      "kind",
                      "number",
                      "sha256",
                      "code_list",
                      "name",
                      "date",
                      "valid_until",
                      "items",
                      "certificate"
                    ],
                    "parts": {}
                  }
                },
                "value": {
                  "keys": [
                    "amount",
                    "currency"
                  ],
                  "parts": {}
                },
                "commitments": {
                  "each": {
                    "keys": [
                      "name",
                      "sha256"
                    ],
                    "parts": {}
                  }
                },
                "procedure": {
                  "keys": [
                    "kind",
                    "country",
                    "code",
                    "previous_code"
                  ],
                  "parts": {}
                },
                "offices": {
                  "each": {
                    "keys": [
                      "role",
                      "country",
                      "code"
                    ],
                    "parts": {}
                  }
                },
                "delivery_terms": {
                  "keys": [
                    "code",
                    "place"
                  ],
                  "parts": {}
                },
                "vehicles": {
                  "each": {
                    "keys": [
                      "id",
                      "country"
                    ],
                    "parts": {}
                  }
                },
                "parties": {
                  "each": {
                    "keys": [
                      "role",
                      "name",
                      "other_name",
                      "business_number",
                      "customs_number",
                      "address",
                      "contact"
                    ],
                    "parts": {
                      "address": {
                        "keys": [
                          "country",
                          "region",
                          "city",
                          "street",
                          "postcode"
                        ],
                        "parts": {}
                      }
                    }
                  }
                },
                "trusted_traders": {
                  "each": {
                    "keys": [
                      "role",
                      "number",
                      "country"
                    ],
                    "parts": {}
                  }
                },
                "valuation": {
                  "keys": [
                    "unit_price",
                    "freight",
                    "insurance",
                    "other_charges",
                    "customs_value",
                    "statistical_value"
                  ],
                  "parts": {
                    "unit_price": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "freight": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "insurance": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "other_charges": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "customs_value": {
                      "keys": [
                        "amount",
                        "currency"
                      ],
                      "parts": {}
                    },
                    "statistical_value": {
                      "keys": [
                        "amount",
                        "currency"
                      ],
                      "parts": {}
                    }
                  }
                },
                "national_fields": {
                  "each": {
                    "keys": [
                      "name",
                      "text"
                    ],
                    "parts": {}
                  }
                },
                "original": {
                  "keys": [
                    "format",
                    "sha256",
                    "number",
                    "date"
                  ],
                  "parts": {}
                }
              }
            }
          },
          "5": {
            "each": {
              "length": 6,
              "parts": {}
            }
          },
          "7": {
            "each": {
              "length": 3,
              "parts": {}
            }
          },
          "11": {
            "length": 6,
            "parts": {}
          }
        }
      },
      "17": {
        "length": 12,
        "parts": {
          "0": {
            "encoded": {
              "keys": [
                "consignor",
                "consignee",
                "origin",
                "destination",
                "gross_mass_g",
                "goods",
                "goods_list",
                "containers",
                "documents",
                "value",
                "commitments",
                "envelope_sha256",
                "net_mass_g",
                "packages",
                "package_kind",
                "trade_country",
                "procedure",
                "offices",
                "delivery_terms",
                "transport_mode",
                "vehicles",
                "parties",
                "trusted_traders",
                "valuation",
                "national_fields",
                "original",
                "attachments"
              ],
              "parts": {
                "goods": {
                  "each": {
                    "keys": [
                      "hs",
                      "description",
                      "mass_g",
                      "packages",
                      "value",
                      "dangerous",
                      "gross_mass_g",
                      "specification",
                      "tariff_codes",
                      "quantities",
                      "origin",
                      "producer",
                      "package_kind",
                      "containers",
                      "valuation",
                      "national_fields"
                    ],
                    "parts": {
                      "value": {
                        "keys": [
                          "amount",
                          "currency"
                        ],
                        "parts": {}
                      },
                      "dangerous": {
                        "keys": [
                          "un",
                          "class",
                          "packing_group"
                        ],
                        "parts": {}
                      },
                      "tariff_codes": {
                        "each": {
                          "keys": [
                            "country",
                            "code",
                            "extension"
                          ],
                          "parts": {}
                        }
                      },
                      "quantities": {
                        "each": {
                          "keys": [
                            "amount",
                            "unit",
                            "kind"
                          ],
                          "parts": {}
                        }
                      },
                      "producer": {
                        "keys": [
                          "registration",
                          "name",
                          "country"
                        ],
                        "parts": {}
                      },
                      "valuation": {
                        "keys": [
                          "unit_price",
                          "freight",
                          "insurance",
                          "other_charges",
                          "customs_value",
                          "statistical_value"
                        ],
                        "parts": {
                          "unit_price": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "freight": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "insurance": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "other_charges": {
                            "keys": [
                              "amount",
                              "per_unit",
                              "percent",
                              "currency",
                              "unit"
                            ],
                            "parts": {}
                          },
                          "customs_value": {
                            "keys": [
                              "amount",
                              "currency"
                            ],
                            "parts": {}
                          },
                          "statistical_value": {
                            "keys": [
                              "amount",
                              "currency"
                            ],
                            "parts": {}
                          }
                        }
                      },
                      "national_fields": {
                        "each": {
                          "keys": [
                            "name",
                            "text"
                          ],
                          "parts": {}
                        }
                      }
                    }
                  }
                },
                "goods_list": {
                  "keys": [
                    "sha256",
                    "items",
                    "mass_g",
                    "hs",
                    "dangerous",
                    "sealed",
                    "gross_mass_g",
                    "tariff_codes",
                    "quantities",
                    "origins",
                    "producers",
                    "documents",
                    "certificates"
                  ],
                  "parts": {
                    "dangerous": {
                      "each": {
                        "keys": [
                          "un",
                          "class",
                          "packing_group"
                        ],
                        "parts": {}
                      }
                    },
                    "tariff_codes": {
                      "each": {
                        "keys": [
                          "country",
                          "codes"
                        ],
                        "parts": {}
                      }
                    },
                    "quantities": {
                      "each": {
                        "keys": [
                          "unit",
                          "totals"
                        ],
                        "parts": {}
                      }
                    },
                    "certificates": {
                      "each": {
                        "keys": [
                          "certificate",
                          "numbers"
                        ],
                        "parts": {}
                      }
                    }
                  }
                },
                "documents": {
                  "each": {
                    "keys": [
                      "kind",
                      "number",
                      "sha256",
                      "code_list",
                      "name",
                      "date",
                      "valid_until",
                      "items",
                      "certificate"
                    ],
                    "parts": {}
                  }
                },
                "value": {
                  "keys": [
                    "amount",
                    "currency"
                  ],
                  "parts": {}
                },
                "commitments": {
                  "each": {
                    "keys": [
                      "name",
                      "sha256"
                    ],
                    "parts": {}
                  }
                },
                "procedure": {
                  "keys": [
                    "kind",
                    "country",
                    "code",
                    "previous_code"
                  ],
                  "parts": {}
                },
                "offices": {
                  "each": {
                    "keys": [
                      "role",
                      "country",
                      "code"
                    ],
                    "parts": {}
                  }
                },
                "delivery_terms": {
                  "keys": [
                    "code",
                    "place"
                  ],
                  "parts": {}
                },
                "vehicles": {
                  "each": {
                    "keys": [
                      "id",
                      "country"
                    ],
                    "parts": {}
                  }
                },
                "parties": {
                  "each": {
                    "keys": [
                      "role",
                      "name",
                      "other_name",
                      "business_number",
                      "customs_number",
                      "address",
                      "contact"
                    ],
                    "parts": {
                      "address": {
                        "keys": [
                          "country",
                          "region",
                          "city",
                          "street",
                          "postcode"
                        ],
                        "parts": {}
                      }
                    }
                  }
                },
                "trusted_traders": {
                  "each": {
                    "keys": [
                      "role",
                      "number",
                      "country"
                    ],
                    "parts": {}
                  }
                },
                "valuation": {
                  "keys": [
                    "unit_price",
                    "freight",
                    "insurance",
                    "other_charges",
                    "customs_value",
                    "statistical_value"
                  ],
                  "parts": {
                    "unit_price": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "freight": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "insurance": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "other_charges": {
                      "keys": [
                        "amount",
                        "per_unit",
                        "percent",
                        "currency",
                        "unit"
                      ],
                      "parts": {}
                    },
                    "customs_value": {
                      "keys": [
                        "amount",
                        "currency"
                      ],
                      "parts": {}
                    },
                    "statistical_value": {
                      "keys": [
                        "amount",
                        "currency"
                      ],
                      "parts": {}
                    }
                  }
                },
                "national_fields": {
                  "each": {
                    "keys": [
                      "name",
                      "text"
                    ],
                    "parts": {}
                  }
                },
                "original": {
                  "keys": [
                    "format",
                    "sha256",
                    "number",
                    "date"
                  ],
                  "parts": {}
                }
              }
            }
          },
          "5": {
            "each": {
              "length": 6,
              "parts": {}
            }
          },
          "7": {
            "each": {
              "length": 3,
              "parts": {}
            }
          },
          "11": {
            "length": 6,
            "parts": {}
          }
        }
      },
      "23": {
        "length": 8,
        "parts": {}
      },
      "26": {
        "length": 3,
        "parts": {}
      },
      "28": {
        "length": 5,
        "parts": {
          "0": {
            "length": 4,
            "parts": {
              "0": {
                "each": {
                  "length": 2
                }
              },
              "1": {
                "each": {
                  "length": 2
                }
              }
            }
          },
          "1": {
            "length": 8,
            "parts": {}
          },
          "4": {
            "length": 7,
            "parts": {
              "0": {
                "each": {
                  "length": 11,
                  "parts": {
                    "7": {
                      "encoded": {
                        "keys": [
                          "goods",
                          "value",
                          "commitments",
                          "envelope_sha256"
                        ],
                        "parts": {
                          "goods": {
                            "each": {
                              "keys": [
                                "hs",
                                "extension",
                                "mass_g",
                                "quantities",
                                "value"
                              ],
                              "parts": {
                                "quantities": {
                                  "each": {
                                    "keys": [
                                      "amount",
                                      "unit",
                                      "kind"
                                    ],
                                    "parts": {}
                                  }
                                },
                                "value": {
                                  "keys": [
                                    "amount",
                                    "currency"
                                  ],
                                  "parts": {}
                                }
                              }
                            }
                          },
                          "value": {
                            "keys": [
                              "amount",
                              "currency"
                            ],
                            "parts": {}
                          },
                          "commitments": {
                            "each": {
                              "keys": [
                                "name",
                                "sha256"
                              ],
                              "parts": {}
                            }
                          }
                        }
                      }
                    }
                  }
                }
              },
              "5": {
                "each": {
                  "length": 13,
                  "parts": {}
                }
              }
            }
          }
        }
      }
    }
  },
  "escort": {
    "length": 11,
    "parts": {
      "1": {
        "length": 15,
        "parts": {}
      },
      "2": {
        "length": 4,
        "parts": {}
      },
      "3": {
        "each": {
          "length": 6,
          "parts": {}
        }
      },
      "4": {
        "length": 5,
        "parts": {}
      },
      "5": {
        "length": 5,
        "parts": {}
      },
      "6": {
        "each": {
          "length": 7,
          "parts": {}
        }
      },
      "7": {
        "length": 20,
        "parts": {}
      },
      "8": {
        "length": 8,
        "parts": {}
      },
      "9": {
        "length": 2,
        "parts": {
          "0": {
            "numbers": 29
          },
          "1": {
            "encoded": {
              "length": 6,
              "parts": {
                "4": {
                  "each": {
                    "length": 5
                  }
                },
                "5": {
                  "each": {
                    "length": 5,
                    "parts": {
                      "1": {
                        "each": {
                          "length": 3,
                          "parts": {}
                        }
                      },
                      "2": {
                        "each": {
                          "length": 3,
                          "parts": {}
                        }
                      },
                      "4": {
                        "each": {
                          "length": 3
                        }
                      }
                    },
                    "min_bytes": 32,
                    "encoded": {
                      "length": 2,
                      "parts": {
                        "1": {
                          "keys": [
                            "burns_fuel",
                            "seal_count",
                            "tare_unknown",
                            "poor_readings",
                            "clearances",
                            "assistance",
                            "vehicle_changes",
                            "awaiting_second",
                            "calls",
                            "referrals",
                            "stand_ins",
                            "witnesses",
                            "tare_basis",
                            "tare_has_containers",
                            "by_crane",
                            "container_tares",
                            "tags",
                            "weather_gains",
                            "blockages",
                            "predecessors",
                            "objections"
                          ],
                          "parts": {
                            "poor_readings": {
                              "each": {
                                "length": 7,
                                "parts": {}
                              }
                            },
                            "clearances": {
                              "each": {
                                "length": 3,
                                "parts": {}
                              }
                            },
                            "assistance": {
                              "each": {
                                "length": 4,
                                "parts": {}
                              }
                            },
                            "vehicle_changes": {
                              "each": {
                                "length": 3,
                                "parts": {}
                              }
                            },
                            "calls": {
                              "each": {
                                "length": 2,
                                "parts": {}
                              }
                            },
                            "blockages": {
                              "each": {
                                "length": 4,
                                "parts": {}
                              }
                            },
                            "referrals": {
                              "each": {
                                "length": 2,
                                "parts": {}
                              }
                            },
                            "stand_ins": {
                              "each": {
                                "length": 4,
                                "parts": {}
                              }
                            },
                            "witnesses": {
                              "each": {
                                "length": 2,
                                "parts": {}
                              }
                            },
                            "container_tares": {
                              "each": {
                                "length": 4,
                                "parts": {}
                              }
                            },
                            "weather_gains": {
                              "each": {
                                "length": 3,
                                "parts": {}
                              }
                            },
                            "objections": {
                              "each": {
                                "length": 2,
                                "parts": {}
                              }
                            }
                          }
                        }
                      }
                    }
                  }
                }
              }
            }
          }
        }
      },
      "10": {
        "length": 27,
        "parts": {
          "15": {
            "length": 6,
            "parts": {}
          },
          "16": {
            "each": {
              "length": 5,
              "parts": {}
            }
          },
          "17": {
            "each": {
              "length": 6,
              "parts": {}
            }
          },
          "18": {
            "each": {
              "length": 4,
              "parts": {}
            }
          },
          "19": {
            "each": {
              "length": 8,
              "parts": {}
            }
          },
          "20": {
            "each": {
              "length": 15,
              "parts": {}
            }
          },
          "21": {
            "each": {
              "length": 17,
              "parts": {}
            }
          },
          "22": {
            "each": {
              "length": 7,
              "parts": {}
            }
          },
          "23": {
            "each": {
              "length": 8,
              "parts": {}
            }
          },
          "24": {
            "each": {
              "length": 7,
              "parts": {}
            }
          },
          "25": {
            "each": {
              "length": 5,
              "parts": {}
            }
          },
          "26": {
            "each": {
              "length": 13,
              "parts": {}
            }
          }
        }
      }
    }
  },
  "document": {
    "length": 45,
    "parts": {
      "26": {
        "encoded": {
          "keys": [
            "name",
            "goods",
            "inspection",
            "details"
          ]
        }
      },
      "43": {
        "each": {
          "length": 2
        }
      },
      "44": {
        "each": {
          "length": 13,
          "parts": {}
        }
      }
    }
  },
  "registry": {
    "length": 14,
    "parts": {
      "9": {
        "each": {
          "length": 9,
          "parts": {}
        }
      }
    }
  }
};

export const STORED_REFUSAL = "refused";

export const MAX_IMPORTS = 256;

export const MAX_IMPORTS_KEPT = 1024;

export const HEADING_DIGITS = 4;

export const CHAPTER_DIGITS = 2;

export const NATIONAL_CHAPTERS = [
  "98",
  "99"
];

export const PROCEDURE_MARKS = {
  "WHSE": "storage",
  "XWHS": "from_storage",
  "BWHS": "back_to_storage",
  "RFSL": "refusal",
  "LRFS": "late_refusal",
  "OTHR": "other",
  "UNKN": "unknown"
};

export const RELEASING = [
  "release",
  "from_storage"
];

export const REFUSING = [
  "refusal",
  "late_refusal"
];

export const POSSIBLY_REFUSING = [
  "refusal",
  "late_refusal",
  "unknown"
];

export const REFUSING_REASON_CODES = [
  "health",
  "goods_differ"
];

export const WHOLE_LOAD_PERCENT = 90;

export const RETURN_CODE = "return";

export const RELEASED_STATES = [
  "released",
  "released_on_guarantee",
  "cleared"
];

export const ALARM_PREFIX = "alarm of ";

export const LIFTING_SHA256 = "89bd459a8fd28676dca94d9c70089206c1208cbec7e136952f514d843a896bfd";

export const MAX_BUNDLED_PDFS = 200;

export const MAX_CHOSEN_TRIPS = 300;

export const CUSTOMS_STEPS = [
  "accept",
  "control",
  "offer"
];

export const EXCESS_NOTE = "version ([0-9]+) declares [0-9]+ g less than has left or is under way";

export const APPROVALS = [
  "producer",
  "declarant",
  "carrier"
];

export const STANDING_VERSION = 1;

export const STANDING_ROWS = {
  "trip": [
    "used",
    "inspections"
  ],
  "export": [
    "salt",
    "version",
    "facts",
    "suspended_ms",
    "refusal_ms",
    "returns",
    "gross_mass_g",
    "unrecognised"
  ],
  "truck": [
    "salt",
    "facts",
    "is_refused"
  ],
  "document": [
    "facts",
    "decisions",
    "history",
    "inspection",
    "replaces",
    "replaced_by",
    "supersedes"
  ],
  "export_display": [
    "salt",
    "facts",
    "is_for_disposal",
    "number",
    "gross_mass_g",
    "items",
    "imports"
  ],
  "truck_display": [
    "salt",
    "facts",
    "is_for_disposal"
  ],
  "excerpt": [
    "record",
    "facts"
  ],
  "import_line": [
    "state",
    "released_g",
    "has_every_mass",
    "exported_g",
    "is_lot"
  ]
};

export const ORDINARY_FACTS = [
  "declaration cleared",
  "declaration released",
  "import cleared",
  "import declared",
  "import none",
  "import released",
  "import_procedure from_storage",
  "import_procedure release",
  "inspection conforms",
  "note satisfactory",
  "recognition recognised"
];

export const NOTICE_FACTS = [
  "approval_note findings",
  "figures goods",
  "figures mass",
  "import released_on_guarantee",
  "import_procedure back_to_storage",
  "import_procedure other",
  "import_procedure storage",
  "import_total mass",
  "note retracted",
  "set_aside findings"
];

export const ADVERSE_STEPS = [
  "cancelled",
  "handover_refused",
  "disputed",
  "returned",
  "sent_back",
  "held",
  "aborted",
  "discrepancy",
  "recovery"
];

export const DOCUMENT_CHANGES_KEPT = 32;

export const DOCUMENT_TRUCKS_KEPT = 64;

export const REMOVAL = [
  "ucr",
  "container",
  "mass_g",
  "fate",
  "abroad",
  "undeclared",
  "hs"
];

export const JOURNEY = [
  "departing",
  "offered",
  "received",
  "returning"
];

export const PLACES = [
  "planned",
  "loaded",
  "under_way",
  "crossed",
  "returned",
  "destroyed",
  "seized",
  "lost",
  "missing",
  "sent_back"
];

export const REPORTED_STEPS = [
  "truck_at_border",
  "gate_at_border",
  "offered",
  "offer_lapsed",
  "late",
  "found",
  "disputed",
  "held"
];

export const BORDER_STEPS = [
  "offer",
  "accept",
  "accept_with_differences"
];

export const YARD_STEPS = [
  "weigh_in",
  "load",
  "seal",
  "arrive",
  "weigh_out"
];

export const REPORTING_STEPS = [
  "unload",
  "forward",
  "release_loaded"
];

export const BY_CUSTOMS = [
  "both",
  "departure",
  "destination"
];

export const MAX_READINGS_KEPT = 64;

export const MAX_PDF_BYTES = 25165824;

export const MAX_PDF_ATTACHMENTS = 256;

export const FIRST_MEMBERS = [
  "role",
  "kind",
  "id",
  "name",
  "number",
  "per_unit"
];

export const TERM_MEMBERS = [
  "role",
  "certificate"
];

export const MINOR_UNIT_DIGITS = {
  "BIF": 0,
  "CLP": 0,
  "DJF": 0,
  "GNF": 0,
  "ISK": 0,
  "JPY": 0,
  "KMF": 0,
  "KRW": 0,
  "PYG": 0,
  "RWF": 0,
  "UGX": 0,
  "UYI": 0,
  "VND": 0,
  "VUV": 0,
  "XAF": 0,
  "XOF": 0,
  "XPF": 0,
  "BHD": 3,
  "IQD": 3,
  "JOD": 3,
  "KWD": 3,
  "LYD": 3,
  "OMR": 3,
  "TND": 3,
  "CLF": 4,
  "UYW": 4
};

export const USUAL_MINOR_UNIT_DIGITS = 2;

export const BY_RULE = "rule";

export const EXTENSION = [
  "empty",
  "manned",
  "priority",
  "guarantee",
  "unsealed",
  "not_weighed",
  "tare_g",
  "shares",
  "mass_reason",
  "late_s",
  "stood_in",
  "odd_fixes",
  "controls",
  "control_count",
  "sightings",
  "sighting_count",
  "containers_left",
  "onward",
  "handed_over",
  "former_posts",
  "parted",
  "found",
  "counted_ms",
  "corrections",
  "correction_count",
  "containers_g",
  "gates",
  "taken_back",
  "not_back"
];

export const DOCUMENT = [
  "subject",
  "state",
  "since_ms",
  "by",
  "statement",
  "reason",
  "due_s",
  "flagged",
  "number",
  "authority",
  "partner",
  "issuer",
  "issued_ms",
  "issued_statement",
  "applies_to",
  "unit",
  "valid_from",
  "valid_until",
  "valid_from_ms",
  "valid_until_ms",
  "holders",
  "ucr",
  "mrn",
  "codes",
  "quantity",
  "content",
  "attachments",
  "version",
  "replaces",
  "replaced_by",
  "replacements",
  "recognition",
  "recognition_by",
  "recognition_ms",
  "recognition_statement",
  "recognition_reason",
  "recognised_until_ms",
  "waived",
  "used",
  "under_way",
  "finished",
  "acknowledged",
  "history",
  "notes"
];

export const EVENTS = {
  "declaration.attach": "Files attached",
  "declaration.declare_import": "Import declaration recorded",
  "declaration.amend_import": "Import figures recorded",
  "declaration.control_import": "Import control ordered",
  "declaration.release_import": "Import released",
  "declaration.clear_import": "Import closed",
  "declaration.cancel_import": "Import declaration cancelled",
  "declaration.assign_import": "Trucks of an import declaration named",
  "declaration.free_trucks": "Trucks freed after an objection",
  "declaration.lodge": "Declaration lodged",
  "declaration.register": "Declaration received",
  "declaration.reject": "Registration refused",
  "declaration.accept": "Declaration accepted",
  "declaration.control": "Control ordered",
  "declaration.control_result": "Result of the control",
  "declaration.refuse": "Release refused",
  "declaration.request_amendment": "Amendment requested",
  "declaration.accept_amendment": "Amendment granted",
  "declaration.refuse_amendment": "Amendment refused",
  "declaration.correct": "Corrected by customs",
  "declaration.correct_number": "Number corrected",
  "declaration.name_carrier": "Carrier named",
  "declaration.reopen": "Reopened",
  "declaration.release": "Goods released",
  "declaration.clear": "Exit confirmed, procedure ended",
  "declaration.request_invalidation": "Withdrawal requested",
  "declaration.refuse_invalidation": "Withdrawal refused",
  "declaration.invalidate": "Declaration invalidated",
  "declaration.recognise": "Recognised by the partner",
  "declaration.refuse_recognition": "Recognition refused",
  "declaration.suspend_recognition": "Recognition suspended",
  "declaration.resume_recognition": "Recognition resumed",
  "declaration.withdraw_recognition": "Recognition withdrawn",
  "escort.plan": "Movement planned",
  "escort.load": "Loaded and weighed",
  "escort.seal": "Sealed",
  "escort.start": "Started",
  "escort.refuse_start": "Start refused",
  "escort.reach_border": "Border reached",
  "escort.offer": "Offered for handover",
  "escort.accept": "Read for acceptance",
  "escort.accept_with_differences": "Differences found",
  "escort.refuse_handover": "Handover refused",
  "escort.resolve": "Decision in the dispute",
  "escort.turn_back": "Turned back",
  "escort.arrive": "Arrived",
  "escort.unload": "Unloaded",
  "escort.discrepancy": "Discrepancy recorded",
  "escort.recover": "Recovery of duties begun",
  "escort.discharge": "Discharged",
  "escort.incident": "Incident",
  "escort.resume": "Resumed",
  "escort.abort": "Aborted",
  "escort.resolve_overdue": "Decision on the late movement",
  "escort.forward": "Sent on in transit",
  "escort.release_loaded": "Released on the truck",
  "escort.retract_note": "Retraction of a note signed",
  "declaration.retract_note": "Retraction of a note signed",
  "escort.send_back": "Sent back",
  "escort.take_back": "Taken back: custody returns",
  "escort.reroute": "Sent over other posts",
  "escort.control": "Control",
  "escort.seen": "Seen",
  "escort.undo": "Decision taken back",
  "escort.give_up": "Given up after a long silence",
  "escort.end": "Ended early",
  "escort.free_documents": "Documents of returned goods freed",
  "escort.read": "Reading recorded",
  "escort.answer": "Finding answered",
  "escort.amend": "Movement amended",
  "escort.consent": "Liability accepted",
  "escort.rule": "Joint ruling signed",
  "declaration.note": "Note added to the declaration",
  "escort.note": "Note added"
};

export const MAX_NOTES_KEPT = 64;

export const DEFAULT_PARAMETERS = {
  "corridor": "none",
  "posts": "CNBKT KZ/BAKHTY",
  "zones": "CN+0800 KZ+0500",
  "mass_tolerance_permille": 5,
  "mass_tolerance_g": 50000,
  "goods_tolerances": "10:15 12:15 2701:30 2710:15"
};

export const MEASURED_UNITS = [
  "BLL",
  "HLT",
  "KGM",
  "LPA",
  "LTR",
  "MTK",
  "MTQ",
  "MTR",
  "TNE"
];

export const ASPECTS = [
  "goods",
  "mass",
  "net_mass",
  "quantity",
  "packages",
  "vehicle",
  "trailer",
  "containers",
  "seals",
  "time"
];

export const PILOT_POSTS = [
  {
    "code": "CNBKT",
    "names": {
      "en": "Baketu",
      "kk": "\u041f\u043e\u043a\u0438\u0442\u0443",
      "ru": "\u041f\u043e\u043a\u0438\u0442\u0443",
      "zh": "\u5df4\u514b\u56fe\u53e3\u5cb8"
    }
  },
  {
    "code": "KZ/BAKHTY",
    "names": {
      "en": "Bakhty",
      "kk": "\u0411\u0430\u049b\u0442\u044b",
      "ru": "\u0411\u0430\u0445\u0442\u044b",
      "zh": "\u5df4\u514b\u7279\u53e3\u5cb8"
    }
  }
];

export const SEVERITIES = [
  "critical",
  "major",
  "minor",
  "pending",
  "not_shown",
  "notice"
];

export const TOPICS = {
  "movement": {
    "words": "movement.state",
    "values": {
      "aborted": "critical",
      "unloaded": "critical",
      "discrepancy": "critical",
      "recovery": "critical",
      "refused": "major",
      "returned": "major",
      "sent_back": "major",
      "held": "minor",
      "overdue": "minor",
      "disputed": "minor",
      "planned": "pending",
      "loaded": "pending",
      "sealed": "pending",
      "started": "pending",
      "at_border": "pending",
      "offered": "pending",
      "handed_over": "pending",
      "arrived": "pending",
      "discharged": null
    },
    "curable": [
      "held",
      "overdue",
      "disputed",
      "unloaded"
    ]
  },
  "finding": {
    "words": "finding",
    "values": {
      "mass": "critical",
      "quantity": "critical",
      "excess": "critical",
      "tare": "minor",
      "unweighed": "minor",
      "seal_broken": "major",
      "seal_missing": "major",
      "seal_unknown": "major",
      "container_missing": "critical",
      "container_unknown": "major",
      "vehicle": "major",
      "trailer": "major",
      "out_of_place": "minor",
      "unrecognised": "minor",
      "not_released": "minor",
      "in_use": "minor",
      "liable": "minor",
      "document": "minor",
      "goods_missing": "critical",
      "reported": "critical",
      "inspection": "critical",
      "left": "major",
      "undeclared": "critical",
      "seal_count": "minor"
    },
    "curable": [
      "tare",
      "unweighed",
      "out_of_place",
      "unrecognised",
      "not_released",
      "in_use",
      "liable",
      "document",
      "seal_count"
    ]
  },
  "breach": {
    "words": "finding",
    "values": {
      "mass": "critical",
      "quantity": "critical",
      "excess": "critical",
      "tare": "critical",
      "unweighed": "critical",
      "seal_broken": "critical",
      "seal_missing": "critical",
      "seal_unknown": "critical",
      "container_missing": "critical",
      "container_unknown": "critical",
      "vehicle": "critical",
      "trailer": "critical",
      "out_of_place": "critical",
      "unrecognised": "critical",
      "not_released": "critical",
      "in_use": "critical",
      "liable": "critical",
      "document": "critical",
      "goods_missing": "critical",
      "reported": "critical",
      "inspection": "critical",
      "left": "critical",
      "undeclared": "critical",
      "seal_count": "critical",
      "uncontrolled": "critical",
      "held": "critical"
    },
    "curable": []
  },
  "dismissal": {
    "words": "finding",
    "values": {
      "mass": "pending",
      "quantity": "pending",
      "excess": "pending",
      "tare": "pending",
      "unweighed": "pending",
      "seal_broken": "pending",
      "seal_missing": "pending",
      "seal_unknown": "pending",
      "container_missing": "pending",
      "container_unknown": "pending",
      "vehicle": "pending",
      "trailer": "pending",
      "out_of_place": "pending",
      "unrecognised": "pending",
      "not_released": "pending",
      "in_use": "pending",
      "liable": "pending",
      "document": "pending",
      "goods_missing": "pending",
      "reported": "pending",
      "inspection": "pending",
      "left": "pending",
      "undeclared": "pending",
      "seal_count": "pending"
    },
    "curable": []
  },
  "sole_dismissal": {
    "words": "finding",
    "values": {
      "mass": "notice",
      "quantity": "notice",
      "excess": "notice",
      "tare": "notice",
      "unweighed": "notice",
      "seal_broken": "notice",
      "seal_missing": "notice",
      "seal_unknown": "notice",
      "container_missing": "notice",
      "container_unknown": "notice",
      "vehicle": "notice",
      "trailer": "notice",
      "out_of_place": "notice",
      "unrecognised": "notice",
      "not_released": "notice",
      "in_use": "notice",
      "liable": "notice",
      "document": "notice",
      "goods_missing": "notice",
      "reported": "notice",
      "inspection": "notice",
      "left": "notice",
      "undeclared": "notice",
      "seal_count": "notice"
    },
    "curable": []
  },
  "incident": {
    "words": "incident",
    "values": {
      "goods_destroyed": "critical",
      "01": "major",
      "02": "major",
      "07": "major",
      "seal_broken": "major",
      "accident": "minor",
      "imminent_danger": "minor",
      "03": "notice",
      "04": "notice",
      "05": "notice",
      "06": "notice",
      "deviation": "notice",
      "goods_transferred": "notice",
      "vehicle_changed": "notice",
      "customs_opened": "notice",
      "customs_hold": "notice"
    },
    "curable": []
  },
  "seal": {
    "words": "seal.state",
    "values": {
      "broken": "major",
      "missing": "major",
      "intact": null,
      "removed": null,
      "replaced": null,
      "opened": null
    },
    "curable": []
  },
  "goods": {
    "words": "timeline.account",
    "values": {
      "destroyed": "critical",
      "seized": "critical",
      "lost": "critical",
      "missing": "critical",
      "returned": "major",
      "planned": null,
      "loaded": null,
      "under_way": null,
      "crossed": null
    },
    "curable": []
  },
  "mass": {
    "words": "remark.mass",
    "values": {
      "assumed_tare": "notice",
      "not_weighed": "notice",
      "unattested": "notice",
      "weather": "notice",
      "trade_only": "notice"
    },
    "curable": []
  },
  "unread": {
    "words": "remark.unread",
    "values": {
      "vehicle": "notice",
      "trailer": "notice",
      "container": "notice"
    },
    "curable": []
  },
  "ruling": {
    "words": "remark.ruling",
    "values": {
      "departing": "notice",
      "handed_over": "notice",
      "delivered": "notice",
      "returned": "notice",
      "lost": "notice"
    },
    "curable": []
  },
  "proposal": {
    "words": "remark.proposal",
    "values": {
      "ruling": "pending"
    },
    "curable": []
  },
  "amendment": {
    "words": "remark.amendment",
    "values": {
      "vehicle": "notice",
      "trailer": "notice",
      "containers": "notice",
      "seals": "notice",
      "unsealed": "notice",
      "declarations": "notice",
      "removed_g": "notice",
      "goods_g": null,
      "shares": null,
      "tare_g": null,
      "manifest": null,
      "truck": null,
      "manned": null,
      "limit_s": null,
      "exit_post": null,
      "entry_post": null,
      "route": null,
      "carrier": null,
      "receiver": null,
      "burns_fuel": null
    },
    "curable": []
  },
  "reason": {
    "words": "reason",
    "values": {
      "goods_differ": "critical",
      "seal_damaged": "major",
      "health": "major",
      "quantity_differs": "notice",
      "document_missing": "notice",
      "legal_order": "notice",
      "checked": null,
      "inspection": null,
      "natural_change": null,
      "data_error": null,
      "equipment_fault": null,
      "vehicle_fault": null,
      "outage": null,
      "quota": null,
      "trader_request": null,
      "other": null
    },
    "curable": []
  },
  "inspection": {
    "words": "remark.inspection",
    "values": {
      "differs": "critical",
      "inconclusive": "notice",
      "conforms": null
    },
    "curable": []
  },
  "inspection_finding": {
    "words": "value",
    "values": {
      "undeclared_goods": "critical",
      "goods_differ": "critical",
      "mass_differs": "critical",
      "concealment": "critical",
      "seal_damaged": "major",
      "pests": "major",
      "temperature": "major",
      "image_unclear": "notice",
      "other": "notice"
    },
    "curable": []
  },
  "control": {
    "words": "value",
    "values": {
      "findings": "major",
      "not done": "notice",
      "satisfactory": null
    },
    "curable": []
  },
  "note": {
    "words": "remark.note",
    "values": {
      "findings": "major",
      "pending": "pending",
      "retracted": "notice",
      "satisfactory": null
    },
    "curable": []
  },
  "declaration": {
    "words": "declaration.state",
    "values": {
      "rejected": "major",
      "refused": "major",
      "invalidated": "major",
      "lodged": "pending",
      "registered": "pending",
      "accepted": "pending",
      "under_control": "pending",
      "released": null,
      "cleared": null
    },
    "curable": []
  },
  "recognition": {
    "words": "recognition.state",
    "values": {
      "refused": "major",
      "suspended": "major",
      "withdrawn": "major",
      "none": "pending",
      "recognised": null
    },
    "curable": []
  },
  "later_recognition": {
    "words": "recognition.state",
    "values": {
      "suspended": "notice"
    },
    "curable": []
  },
  "import": {
    "words": "import.state",
    "values": {
      "cancelled": "minor",
      "under_control": "pending",
      "released_on_guarantee": "notice",
      "none": null,
      "declared": null,
      "released": null,
      "cleared": null
    },
    "curable": [
      "cancelled"
    ]
  },
  "import_procedure": {
    "words": "remark.import_procedure",
    "values": {
      "whole_refusal": "minor",
      "refusal": "pending",
      "late_refusal": "pending",
      "unknown": "pending",
      "storage": "notice",
      "back_to_storage": "notice",
      "other": "notice",
      "release": null,
      "from_storage": null
    },
    "curable": [
      "whole_refusal"
    ]
  },
  "figures": {
    "words": "remark.figures",
    "values": {
      "goods": "notice",
      "mass": "notice"
    },
    "curable": []
  },
  "unassigned_import": {
    "words": "remark.unassigned_import",
    "values": {
      "cancelled": "pending",
      "under_control": "pending"
    },
    "curable": []
  },
  "objection": {
    "words": "remark.objection",
    "values": {
      "refusal": "pending",
      "earlier": "pending",
      "return": "pending",
      "freed": "notice"
    },
    "curable": []
  },
  "set_aside": {
    "words": "remark.set_aside",
    "values": {
      "sent_back": "notice",
      "decision": "notice",
      "findings": "notice"
    },
    "curable": []
  },
  "lifted_refusal": {
    "words": "remark.lifted_refusal",
    "values": {
      "lifted": "notice"
    },
    "curable": []
  },
  "import_total": {
    "words": "remark.figures",
    "values": {
      "mass": "notice"
    },
    "curable": []
  },
  "request": {
    "words": "remark.request",
    "values": {
      "invalidation": "pending",
      "amendment": "pending"
    },
    "curable": []
  },
  "use": {
    "words": "remark.use",
    "values": {
      "overdrawn": "major"
    },
    "curable": []
  },
  "document": {
    "words": "document.state",
    "values": {
      "suspended": "major",
      "withdrawn": "major",
      "recognition_refused": "major",
      "recognition_suspended": "major",
      "recognition_withdrawn": "major",
      "expired": "minor",
      "replaced": "minor",
      "awaiting_recognition": "pending",
      "not_yet_valid": "pending",
      "in_force": null
    },
    "curable": []
  },
  "document_warning": {
    "words": "remark.document_warning",
    "values": {
      "stopped": "not_shown",
      "findings": "not_shown",
      "overdrawn": "not_shown"
    },
    "curable": []
  },
  "later_approval": {
    "words": "document.state",
    "values": {
      "suspended": "notice",
      "withdrawn": "notice",
      "recognition_refused": "notice",
      "recognition_suspended": "notice",
      "recognition_withdrawn": "notice"
    },
    "curable": []
  },
  "approval_note": {
    "words": "remark.note",
    "values": {
      "findings": "notice"
    },
    "curable": []
  },
  "journey": {
    "words": "journey",
    "values": {
      "goods": "critical",
      "net_mass": "critical",
      "quantity": "critical",
      "packages": "critical",
      "declared_mass": "critical",
      "mass": "critical",
      "not_carried": "critical",
      "cited_twice": "critical",
      "country": "major",
      "route": "major",
      "time": "major",
      "seals": "major",
      "irregular": "major",
      "not_crossed": "pending",
      "missing_leg": "not_shown",
      "missing_truck": "not_shown",
      "missing_unnamed_truck": "not_shown",
      "missing_start": "not_shown",
      "missing_end": "not_shown",
      "repeated": "not_shown",
      "order": "not_shown",
      "unlinked": "not_shown",
      "hidden": "not_shown",
      "maybe_older": "not_shown",
      "not_compared": "not_shown",
      "unweighed": "not_shown",
      "vehicle": "notice",
      "tractor": "notice",
      "trailer": "notice",
      "containers": "notice",
      "resealed": "notice",
      "unsealed": "notice",
      "split": "notice",
      "merged": "notice",
      "part": "notice",
      "predates": "notice",
      "quantity_not_compared": "notice",
      "packages_not_compared": "notice"
    },
    "curable": []
  },
  "file": {
    "words": "remark.file",
    "values": {
      "evidence": "critical",
      "no_record": "major",
      "no_key": "major",
      "may_not_pass": "major"
    },
    "curable": []
  },
  "not_shown": {
    "words": "remark.not_shown",
    "values": {
      "record": "not_shown",
      "history": "not_shown",
      "entries": "not_shown",
      "declaration": "not_shown",
      "imports": "not_shown",
      "documents": "not_shown",
      "document": "not_shown",
      "approval": "not_shown",
      "movements": "not_shown",
      "others": "not_shown"
    },
    "curable": []
  }
};

export const UNKNOWN_VALUE = "major";

export const FLAGS = {
  "held": "held",
  "vehicle_changed": "held",
  "late": "overdue",
  "disputed": "disputed",
  "finding": null,
  "breach": null,
  "recovery": null
};

export const DECISIONS = {
  "escort.abort": [
    "movement",
    "aborted"
  ],
  "escort.give_up": [
    "movement",
    "aborted"
  ],
  "escort.turn_back": [
    "movement",
    "returned"
  ],
  "escort.send_back": [
    "movement",
    "sent_back"
  ],
  "escort.discrepancy": [
    "movement",
    "discrepancy"
  ],
  "escort.recover": [
    "movement",
    "recovery"
  ],
  "escort.undo": [
    "movement",
    "discharged"
  ],
  "declaration.reject": [
    "declaration",
    "rejected"
  ],
  "declaration.refuse": [
    "declaration",
    "refused"
  ],
  "declaration.invalidate": [
    "declaration",
    "invalidated"
  ],
  "declaration.reopen": [
    "declaration",
    "released"
  ],
  "declaration.refuse_recognition": [
    "recognition",
    "refused"
  ],
  "declaration.suspend_recognition": [
    "recognition",
    "suspended"
  ],
  "declaration.withdraw_recognition": [
    "recognition",
    "withdrawn"
  ],
  "declaration.recognise": [
    "recognition",
    "recognised"
  ],
  "declaration.resume_recognition": [
    "recognition",
    "recognised"
  ]
};

export const ENDINGS = {
  "cancelled": "refuse_start",
  "returned": "turn_back",
  "aborted": "abort",
  "abandoned": "give_up"
};
